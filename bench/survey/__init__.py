"""The survey of all commands and interfaces. cases/README.md describes its cases, and bench/run_survey.py runs them."""
