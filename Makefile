# `make help` lists the targets.
SHELL := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := help

NODES ?= 3
HTTP_PORT ?= 5000
REDIS_PORT ?= 6379
BRUSIO_RUN_DIR ?= run
FUZZ_SECONDS ?= 60
JOBS ?= $(shell nproc)

# Debian's own, whatever other python3 comes first in PATH.
PYTHON := $(firstword $(wildcard /usr/bin/python3) python3)
PROGRAMS := brusiod brusio brusio-sim

# $(call configure,DIRECTORY,PRESET): of CMakePresets.json; a directory keeps the generator that it was made with.
configure = @cmake --preset $(2) $(if $(wildcard $(1)/CMakeCache.txt),,$(if $(shell command -v ninja),-G Ninja)) \
	--log-level=WARNING >/dev/null
compile = @cmake --build $(1) --parallel $(JOBS) $(if $(2),--target $(2))

.PHONY: help
help: ## list the targets
	@grep -hE '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | sed -E 's/:.*## /\t/' | expand -t 12
	@echo
	@echo "variables: NODES=$(NODES) HTTP_PORT=$(HTTP_PORT) REDIS_PORT=$(REDIS_PORT) BRUSIO_RUN_DIR=$(BRUSIO_RUN_DIR)" \
		"FUZZ_SECONDS=$(FUZZ_SECONDS) JOBS=$(JOBS)"

.PHONY: run
run: build ## build, and run a local cluster until Ctrl-C
	@echo "Starting $(NODES) nodes in $(BRUSIO_RUN_DIR)."
	@build/brusio cluster start --nodes $(NODES) --dir "$(BRUSIO_RUN_DIR)" --http-port $(HTTP_PORT) \
		--redis-port $(REDIS_PORT) --foreground

.PHONY: build
build: ## build/brusiod, build/brusio and build/brusio-sim, optimized
	@tools/install-deps run
	$(call configure,build,release)
	$(call compile,build,$(PROGRAMS))

PREFIX ?= /usr/local
SYSCONFDIR ?= /etc

# $(call configure_install,PREFIX,UNITS): what is installed beside the programs names these places.
configure_install = @cmake -S . -B build -DBRUSIO_INSTALL=ON -DCMAKE_INSTALL_PREFIX=$(1) -DBRUSIO_UNIT_DIR=$(2) \
	-DCMAKE_INSTALL_SYSCONFDIR=$(SYSCONFDIR) --log-level=WARNING >/dev/null

.PHONY: install
install: build ## install below PREFIX (/usr/local), in DESTDIR: programs, manual pages, completions, a systemd unit
	$(call configure_install,$(PREFIX),$(PREFIX)/lib/systemd/system)
	$(call compile,build,$(PROGRAMS) pages)
	@cmake --install build

.PHONY: deb
deb: build ## make Debian packages in build/deb
	@tools/install-deps deb
	$(call configure_install,/usr,/lib/systemd/system)
	$(call compile,build,$(PROGRAMS) pages)
	@tools/build-deb

# The tests run under the address and undefined-behaviour sanitizers.
.PHONY: test
test: ## build with the sanitizers, and run every unit and process test and some seeds
	@tools/install-deps test
	$(call configure,build/test,sanitize)
	$(call compile,build/test)
	@$(PYTHON) tools/run-tests --build build/test --jobs $(JOBS)

# Clang is there for its warnings, and for the fuzz targets; in the mutants build tests break protocol rules on purpose.
.PHONY: test-long
test-long: ## build in every other way, and run many seeds, broken rules, models, linters and fuzz targets
	@tools/install-deps test
	$(call configure,build/test,sanitize)
	$(call compile,build/test)
	$(call configure,build/clang,clang)
	$(call compile,build/clang)
	$(call configure,build/mutants,mutants)
	$(call compile,build/mutants,$(PROGRAMS))
	$(call configure,build/fuzz,fuzz)
	$(call compile,build/fuzz,fuzzers)
	@$(PYTHON) tools/run-tests --long --build build/test --mutants build/mutants --clang build/clang --fuzz build/fuzz \
		--jobs $(JOBS)

.PHONY: bench
bench: ## measure brusio alone and beside Redis and etcd; BENCH_ARGUMENTS are those of bench/report.py
	@tools/install-deps bench
	$(call configure,build/bench,bench)
	$(call compile,build/bench,benches)
	@scratch=$$(mktemp -d); trap 'rm -rf "$$scratch"' EXIT; \
	for name in bench_store bench_cluster; do build/bench/bench/$$name "$$scratch/$$name"; done
	@$(PYTHON) bench/report.py $(BENCH_ARGUMENTS)

.PHONY: models
models: ## check the models of the protocol with spin, by the wide bounds too (docs/internals/models.md)
	@tools/install-deps test
	@$(PYTHON) tools/run-models --wide --jobs $(JOBS)

.PHONY: fuzz
fuzz: ## run each fuzz target for FUZZ_SECONDS; what is found stays in build/fuzz
	@tools/install-deps test
	$(call configure,build/fuzz,fuzz)
	$(call compile,build/fuzz,fuzzers)
	@for source in fuzz/fuzz_*.c; do \
		name=$$(basename $$source .c); name=$${name#fuzz_}; \
		corpora=build/fuzz/corpus/$$name; mkdir -p $$corpora; \
		for seeds in fuzz/corpus/$$name build/fuzz/seeds/$$name; do \
			[ ! -d $$seeds ] || corpora="$$corpora $$seeds"; \
		done; \
		echo "fuzz/$$name"; \
		build/fuzz/fuzz/fuzz_$$name -max_total_time=$(FUZZ_SECONDS) -timeout=20 -print_final_stats=1 \
			-artifact_prefix=build/fuzz/$$name- $$corpora; \
	done

# Users need no npm: what this takes from there is committed.
.PHONY: page-libraries
page-libraries: ## take the libraries of src/front/page from npm again, as tools/npm/package-lock.json has them
	@cd tools/npm && npm ci --ignore-scripts --no-audit --no-fund
	@from=tools/npm/node_modules; into=src/front/page/vendor; mkdir -p $$into; \
	for library in preact htm uplot; do cp $$from/$$library/LICENSE $$into/$$library-LICENSE.txt; done; \
	for file in preact/dist/preact preact/hooks/dist/hooks htm/dist/htm; do \
		sed -e '1i // @ts-nocheck' -e 's|from"preact"|from"./preact.js"|g' -e '/^\/\/# sourceMappingURL/d' \
			$$from/$$file.mjs >$$into/$$(basename $$file).js; \
	done; \
	cp $$from/uplot/dist/uPlot.min.css $$into/uplot.css; \
	sed -e '1i // @ts-nocheck' -e '$$a export default /** @type {any} */ (uPlot);' $$from/uplot/dist/uPlot.iife.min.js >$$into/uplot.js

.PHONY: format
format: ## format the C sources in place
	@$(PYTHON) tools/format

.PHONY: tidy
tidy: ## check the sources for the rules of CONTRIBUTING.md
	@$(PYTHON) tools/tidy

.PHONY: clean
clean: ## remove build/; data in BRUSIO_RUN_DIR stays
	rm -rf build
