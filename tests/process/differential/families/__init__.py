"""Each module of this package defines FAMILY, and is found automatically."""

import importlib
import pkgutil

from ..grammar import Family

FAMILIES: dict[str, Family] = {module.name: importlib.import_module(f"{__name__}.{module.name}").FAMILY
                               for module in pkgutil.iter_modules(__path__)}
