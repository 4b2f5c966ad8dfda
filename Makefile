# `make help` lists the targets.
SHELL := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := help

NODES ?= 3
HTTP_PORT ?= 5000
REDIS_PORT ?= 6379
SEAT_MAP_PORT ?= 8080
BRUSIO_RUN_DIR ?= run
FUZZ_SECONDS ?= 60
SOAK_SECONDS ?= 600
JOBS ?= $(shell nproc)
# The release that the upgrade test starts from.
RELEASE := 75289f6e
DEBIAN_RELEASES ?= bookworm trixie
# These belong to root, so they are outside build/, which `make clean` removes.
DEPLOYMENT_SYSTEMS ?= /var/tmp/brusio-deployment

# Debian's python3 sees the modules that apt installed; another python3 in PATH may not.
PYTHON := $(firstword $(wildcard /usr/bin/python3) python3)
PROGRAMS := brusiod brusio

# With these settings, checkouts in different directories share their entries in the compiler cache.
export CCACHE_BASEDIR := $(CURDIR)
export CCACHE_NOHASHDIR := true
export CCACHE_DEPEND := true

# A new build directory uses Ninja and ccache if they are installed by the time that it is configured.
build_tools = CMAKE_GENERATOR=$$(command -v ninja >/dev/null && echo Ninja || echo Unix Makefiles) \
	CMAKE_C_COMPILER_LAUNCHER=$$(command -v ccache || true)
# $(call configure,PRESET[,OPTIONS]): applies a preset of CMakePresets.json.
configure = @$(build_tools) cmake --preset $(1) $(2) --log-level=WARNING >/dev/null
compile = @tools/timed "$(strip compile $(1) $(2))" cmake --build $(1) --parallel $(JOBS) $(if $(2),--target $(2))
as_root = $$([ "$$(id -u)" -eq 0 ] || echo sudo)

.PHONY: help
help: ## list the targets
	@grep -hE '^[a-z0-9-]+:.*## ' $(MAKEFILE_LIST) | sed -E 's/:.*## /\t/' | expand -t 16
	@echo
	@echo "variables: NODES=$(NODES) HTTP_PORT=$(HTTP_PORT) REDIS_PORT=$(REDIS_PORT) BRUSIO_RUN_DIR=$(BRUSIO_RUN_DIR)" \
		"SEAT_MAP_PORT=$(SEAT_MAP_PORT) FUZZ_SECONDS=$(FUZZ_SECONDS) SOAK_SECONDS=$(SOAK_SECONDS) JOBS=$(JOBS)"

.PHONY: run
run: programs ## build the programs and run a local cluster until Ctrl-C
	@echo "Starting $(NODES) nodes in $(BRUSIO_RUN_DIR)."
	@build/brusio cluster start --nodes $(NODES) --dir "$(BRUSIO_RUN_DIR)" --http-port $(HTTP_PORT) \
		--redis-port $(REDIS_PORT) --foreground

.PHONY: example
example: programs ## run 20,000 BullMQ jobs on a temporary cluster while its primary is killed ten times
	@tools/install-deps example
	@node examples/bullmq-failover.mjs --redis-port $(REDIS_PORT)

.PHONY: seat-map
seat-map: programs ## serve a seat map for phones, which works offline, from a temporary cluster until Ctrl-C
	@tools/install-deps seat-map
	@node examples/seat-map/demo.mjs --port $(SEAT_MAP_PORT)

.PHONY: build
build: programs ## build the optimized programs build/brusiod, build/brusio and build/brusio-sim
	$(call compile,build,brusio-sim)

.PHONY: programs
programs: ## build only build/brusiod and build/brusio
	@tools/install-deps run
	$(call configure,release)
	$(call compile,build,$(PROGRAMS))

.PHONY: release
release: build/release/training.log ## build the fastest programs, with profile-guided optimization, in build/release
	$(call configure,profiled,-DBRUSIO_PROFILE=use)
	$(call compile,build/release,$(PROGRAMS))

# The profile is recorded again whenever a source file has changed.
build/release/training.log: tools/train $(shell find src -name '*.[ch]')
	@tools/install-deps run
	$(call configure,profiled,-DBRUSIO_PROFILE=generate)
	$(call compile,build/release,$(PROGRAMS) drive)
	@find build/release -name '*.gcda' -delete
	@tools/timed "train build/release" tools/train build/release >$@.new
	@mv $@.new $@

PREFIX ?= /usr/local
# Not every shell expands the tilde in PREFIX=~/.local.
prefix = $(PREFIX:~/%=$(HOME)/%)

# SERVICE=yes installs systemd units, with the settings in /etc and the data in /var. SERVICE=no writes only to PREFIX.
install: SERVICE ?= $(if $(filter / // /usr/% /opt/%,$(prefix)/),yes,no)
deb: SERVICE = yes
has_service = $(filter yes,$(SERVICE))
SYSCONFDIR ?= $(if $(has_service),,$(prefix))/etc

# PROFILED=yes installs or packages the programs of `make release`, and PROFILED=no those of `make run`.
install: PROFILED ?= no
deb: PROFILED ?= yes
installed = $(if $(filter yes,$(PROFILED)),build/release,build)

# $(call build_installation,PREFIX,UNITS): builds the programs and pages, and sets the paths that the systemd unit and
# the configuration file refer to.
define build_installation
@$(MAKE) --no-print-directory $(if $(filter yes,$(PROFILED)),release,programs)
@cmake -S . -B $(installed) -DBRUSIO_INSTALL=ON -DCMAKE_INSTALL_PREFIX=$(1) -DBRUSIO_UNIT_DIR=$(2) \
	-DCMAKE_INSTALL_SYSCONFDIR=$(SYSCONFDIR) --log-level=WARNING >/dev/null
$(call compile,$(installed),$(PROGRAMS) pages)
endef

.PHONY: install
install: ## install the programs, man pages, completions and systemd unit in DESTDIR and PREFIX (/usr/local)
	$(call build_installation,$(prefix),$(if $(has_service),$(prefix)/lib/systemd/system))
	@cmake --install $(installed)

.PHONY: deb
deb: ## build Debian packages of the programs of `make release` in build/deb
	@tools/install-deps deb
	$(call build_installation,/usr,/lib/systemd/system)
	@tools/build-deb $(installed)

# `make test` runs a sample of the process tests and of the randomized unit tests' seeds, and omits the slowest unit
# tests. `make test-long` runs them all. THOROUGH=yes or THOROUGH=no overrides either default.
thorough = $(if $(filter yes,$(or $(THOROUGH),$(1))),--thorough)

.PHONY: test-programs
test-programs:
	@tools/install-deps test
	$(call configure,sanitize)
	$(call compile,build/test)

.PHONY: test
test: ## run the unit tests, the main process tests and a few simulator seeds under the sanitizers
	@tools/install-deps test
	$(call configure,sanitize)
	@$(PYTHON) tools/run-tests --compile --build build/test --jobs $(JOBS) $(call thorough,no)

.PHONY: test-folder
test-folder: ## rebuild and run the unit tests of FOLDER, such as FOLDER=core/tree
	$(if $(wildcard tests/$(FOLDER)/test_*.c),,$(error tests/$(FOLDER) has no unit tests; try FOLDER=core/tree))
	@tools/install-deps test
	$(call configure,sanitize)
	$(call compile,build/test,all_tests_$(subst /,_,$(FOLDER:/=)))
	@$(PYTHON) tools/run-tests --build build/test --jobs $(JOBS) $(basename $(wildcard tests/$(FOLDER:/=)/test_*.c))

# The fuzz build also compiles the programs and benchmarks, for clang's warnings. Optimizing it takes longer than
# the short runs would gain. build/clang is only configured, for the linter.
.PHONY: test-long-programs
test-long-programs:
	@tools/install-deps test-long
	@$(MAKE) --no-print-directory programs $(if $(is_deep),mutants,mutants-program)
	$(call configure,clang)
	$(call configure,fuzz,$(if $(is_deep),,-DCMAKE_C_FLAGS=-O0))
	$(call compile,build/fuzz,fuzzers $(PROGRAMS) brusio-sim benches)
	@$(build_tools) tools/timed "compile release $(RELEASE)" tools/build-release $(RELEASE) $(JOBS)

# Clang compiles file by file here, which finds missing includes.
.PHONY: test-deep-programs
test-deep-programs: test-long-programs
	@$(MAKE) --no-print-directory release
	$(call compile,build/release,brusio-sim)
	$(call compile,build/clang,$(PROGRAMS) brusio-sim benches)

# DEEP=yes adds tests/release, the static analyzer and all of `make test-protocol`. It tests and packages the programs
# of `make release` instead of those of `make run`.
is_deep = $(filter yes,$(DEEP))

.PHONY: test-long
test-long: test-$(if $(is_deep),deep,long)-programs ## run a share of the seeds, the linters and fuzzers, and all process, browser, upgrade and packaging tests
	@$(MAKE) --no-print-directory test-programs
	@BRUSIO_PROFILED=$(or $(is_deep),no) $(PYTHON) tools/run-tests --long --build build/test --mutants build/mutants \
		--clang build/clang --fuzz build/fuzz --optimized build$(if $(is_deep),/release) \
		--older "$${BRUSIO_OLDER_DIR:-build/releases/$(RELEASE)}" --jobs $(JOBS) \
		$(call thorough,yes) $(if $(is_deep),--deep)

.PHONY: test-protocol
test-protocol: ## after a change to src/core: run all fixed seeds, the searches for mutants, and the models
	@tools/install-deps test-protocol
	@$(MAKE) --no-print-directory mutants
	$(call configure,sanitize)
	$(call compile,build/test,brusio-sim)
	@$(PYTHON) tools/run-tests --long --all-seeds --build build/test --mutants build/mutants --jobs $(JOBS) \
		_seeds.py saved_plans run-models

# A node with a race keeps running, so the sanitizer's reports are checked after the tests. Older sanitizers cannot start
# with the address randomization of newer kernels, which setarch turns off.
.PHONY: test-threads
test-threads: ## run the Redis process tests with I/O threads under ThreadSanitizer
	@tools/install-deps test
	$(call configure,threads)
	$(call compile,build/threads,$(PROGRAMS))
	@rm -f build/threads/report.*
	@status=0; TSAN_OPTIONS="log_path='$(CURDIR)/build/threads/report' exitcode=0" setarch -R \
		$(PYTHON) tools/run-tests --threads --build build/threads --jobs 1 || status=$$?; \
		! grep -sh '' build/threads/report.* && exit $$status

.PHONY: test-clients
test-clients: programs ## run current Java, Go and Python client libraries through kills, pauses and restarts
	@tools/install-deps test-clients
	@tools/install-clients
	@build/clients/venv/bin/python tools/run-tests --clients --build build --jobs 1

.PHONY: test-arm64
test-arm64: test-programs ## under QEMU, run the arm64 unit tests, a cluster of both architectures and power cuts; uses sudo
	@tools/install-deps test-arm64
	@$(MAKE) --no-print-directory --silent build/arm64/initrd
	$(call configure,arm64)
	$(call compile,build/arm64)
	@$(as_root) env CI=$(CI) $(PYTHON) tools/run-tests --arm64 build/arm64 --build build/test --jobs $(JOBS)

build/arm64/initrd: tools/arm64-system tools/install-deps
	@tools/arm64-system $(@D)

# A second invocation for the same commit continues with the step that failed.
release_step = tools/once-per-commit $(1) $(MAKE) --no-print-directory $(1) $(2)

.PHONY: test-release
test-release: ## before a release: run all tests, thousands of fresh seeds, and more fuzzing and static analysis
	@CI=true $(call release_step,test)
	@CI=true $(call release_step,test-long,DEEP=yes)
	@CI=true $(call release_step,test-threads)
	@CI=true $(call release_step,test-clients)
	@CI=true $(call release_step,test-arm64)
	@tools/once-per-commit smoke tools/smoke
	@$(call release_step,test-image)
	@$(call release_step,test-deployment)

.PHONY: test-image
test-image: ## build the container image and serve a Redis client from it; uses sudo
	@tools/install-deps test-image
	@$(as_root) tools/test-image

.PHONY: test-deployment
test-deployment: deb ## follow the manual under real systemd, Docker and a kubelet, in a sandbox; uses sudo
	@tools/install-deps test-deployment
	@$(as_root) env "PATH=$$PATH:/usr/sbin" tools/deployment-systems $(DEPLOYMENT_SYSTEMS)
	@$(as_root) tools/test-deployment $(DEPLOYMENT_SYSTEMS) $(PARTS)

.PHONY: test-fresh
test-fresh: ## as root: try `make run` and `make test` on a minimal system of each of DEBIAN_RELEASES
	@tools/install-deps test-fresh
	@for release in $(DEBIAN_RELEASES); do tools/fresh-debian $$release 'make programs && make test && tools/smoke'; done

.PHONY: mutants
mutants: build/mutants/training.log ## build build/mutants/brusio-sim, the fast simulator whose rules can be disabled
	@$(MAKE) --no-print-directory mutants-program

# A profile and -O3 repay their builds only over many seeds. This target uses them only if the profile exists.
.PHONY: mutants-program
mutants-program:
	$(call configure,mutants,$(if $(wildcard build/mutants/training.log),-DBRUSIO_PROFILE=use, \
		-DBRUSIO_PROFILE= -DCMAKE_C_FLAGS_RELEASE=-O1))
	$(call compile,build/mutants,brusio-sim)

# Profile-guided optimization saves a third of the simulator's time. The profile is recorded once per build directory.
# A seed that fails here is ignored, because the tests run it again.
build/mutants/training.log:
	@tools/install-deps run
	$(call configure,mutants,-DBRUSIO_PROFILE=generate)
	$(call compile,build/mutants,brusio-sim)
	@for seeds in "run --seeds 11..30" {strong,optimistic,"epidemic run"}" --seeds 11..14"; do \
		build/mutants/brusio-sim $$seeds --jobs 1 || true; \
	done >$@

.PHONY: bench
bench: release programs ## benchmark brusio beside Redis, etcd and the last release; BENCH_ARGUMENTS go to bench/report.py, and SESSION_ARGUMENTS to bench/sessions.py
	@tools/install-deps bench
	$(call compile,build/release,benches brusio-sim)
	@scratch=$$(mktemp -d); trap 'rm -rf "$$scratch"' EXIT; \
	for name in bench_store bench_cluster bench_changes; do build/release/bench/$$name "$$scratch/$$name"; done
	@$(PYTHON) bench/report.py $(BENCH_ARGUMENTS)
	@$(PYTHON) bench/sharded_pipelines.py build/release
	@$(PYTHON) bench/pops.py build/release
	@$(PYTHON) bench/sessions.py build/release $(SESSION_ARGUMENTS)
	@$(build_tools) OPTIMIZED=yes tools/build-release $(RELEASE) $(JOBS)
	@$(PYTHON) bench/instructions.py build/releases/$(RELEASE)-optimized build

.PHONY: models
models: ## check the protocol models with Spin, including the wide bounds (docs/internals/models.md)
	@tools/install-deps models
	@$(PYTHON) tools/run-models --wide --jobs $(JOBS)

.PHONY: soak
soak: ## run the simulator on random seeds for SOAK_SECONDS; a failure prints the command that reproduces it
	@tools/install-deps run
	@$(MAKE) --no-print-directory mutants
	@$(PYTHON) tools/soak --simulator build/mutants/brusio-sim --seconds $(SOAK_SECONDS) --jobs $(JOBS)

.PHONY: coverage
coverage: ## list the functions and branches that 300 seeds of `run` and 20 of each other simulator never reach
	@tools/install-deps coverage
	$(call configure,coverage)
	$(call compile,build/coverage,brusio-sim)
	@find build/coverage -name '*.gcda' -delete
	@for seeds in "run --seeds 1..300" {"epidemic run"{," --transactions"},guests{," --devices"}}" --seeds 1..20"; do \
		build/coverage/brusio-sim $$seeds --jobs $(JOBS); \
	done
	@tools/untaken-branches build/coverage src/core src/host src/front/resp

.PHONY: fuzz
fuzz: ## run each fuzz target for FUZZ_SECONDS; the corpus and any failing inputs are saved in build/fuzz
	@tools/install-deps fuzz
	$(call configure,fuzz)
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

# The copied libraries are committed, so users do not need npm.
.PHONY: page-libraries
page-libraries: ## update the web page's vendored libraries to the versions in tools/npm/package-lock.json
	@cd tools/npm && npm ci --ignore-scripts --no-audit --no-fund
	@from=tools/npm/node_modules; into=src/front/page/vendor; mkdir -p $$into; \
	for library in preact htm uplot lean-qr; do cp $$from/$$library/LICENSE $$into/$$library-LICENSE.txt; done; \
	for file in preact/dist/preact preact/hooks/dist/hooks htm/dist/htm; do \
		sed -e '1i // @ts-nocheck' -e 's|from"preact"|from"./preact.js"|g' -e '/^\/\/# sourceMappingURL/d' \
			$$from/$$file.mjs >$$into/$$(basename $$file).js; \
	done; \
	sed -e '1i // @ts-nocheck' $$from/lean-qr/nano.mjs >$$into/lean-qr.js; \
	cp $$from/@msgpack/msgpack/LICENSE $$into/msgpack-LICENSE.txt; \
	sed -e '1i // @ts-nocheck' -e '1i const exports = {};' -e '/^\/\/# sourceMappingURL/c export const { Decoder, ExtData } = exports.MessagePack;' \
		$$from/@msgpack/msgpack/dist.umd/msgpack.min.js >$$into/msgpack.js; \
	cp $$from/uplot/dist/uPlot.min.css $$into/uplot.css; \
	sed -e '1i // @ts-nocheck' -e '$$a export default /** @type {any} */ (uPlot);' $$from/uplot/dist/uPlot.iife.min.js >$$into/uplot.js

.PHONY: manifest
manifest: ## generate packaging/kubernetes.yaml from the Helm chart; needs helm
	@objects=$$(helm template brusio packaging/chart --set rollout.enabled=false); \
	printf '%s\n' '# Generated by `make manifest`. Set the image and create the Secret first: see docs/operating/containers.md.' \
		"$$objects" >packaging/kubernetes.yaml

.PHONY: format
format: ## format the C sources in place
	@tools/install-deps format
	@$(PYTHON) tools/format

.PHONY: tidy
tidy: ## check the sources against the rules in CONTRIBUTING.md
	@tools/install-deps tidy
	@$(PYTHON) tools/tidy

.PHONY: clean
clean: ## remove build/; the data in BRUSIO_RUN_DIR is kept
	rm -rf build
