# make demo    a sketch of the demo clip, frame by frame and after the phases; DEMO_ARGS="edit=beard" runs that instead
# make test    the method, the settings, and one journey for each command; PYTEST_ARGS="-k warp" picks some
# make test-quick     the same without the journeys
# make test-all       all tests; it installs the extras
# make test-settings  the quick tests of the settings, without the caches that make the tests fast
# make test-gpu       the tests of the simulated GPU, on a real one; they are skipped without it
# make lint    ruff, import-linter and mypy; make format mends what ruff can
# make docs    the manual and the API reference as a website, in build/site; any warning fails it
# make setup   only the virtual environment, with the tools of tests and lint, and the files that it needs
# make figures CLIPS=FOLDER   measure the tables of the manual, or only TABLES="table1 styles"; SCALE=full takes three seeds
# A new environment gets the build of PyTorch that suits this machine, and keeps it. TORCH=cpu or TORCH=cu126 chooses
# another one, and TORCH= the default one (docs/gpus.md).

# The one version of Python that works, as in pyproject.toml. A machine's python3 may well be another.
VERSION := $(shell cat .python-version)
PYTHON ?= python$(VERSION)
VENV ?= .venv
DEMO_ARGS ?= edit=nada_sketch clip.start=10 clip.num_frames=24
PYTEST_ARGS ?=
CLIPS ?= clips
SCALE ?= small
TABLES ?=
SITE ?= build/site
UV ?= $(shell command -v uv)

RUN := $(VENV)/bin
INSTALLED := $(VENV)/.installed
RUNNABLE := $(VENV)/.runnable
WITH_EXTRAS := $(VENV)/.extras
WITH_DOCS := $(VENV)/.docs
TORCH_FILE := $(VENV)/.torch
TORCH_LOG := $(VENV)/torch.log
LAST_TORCH := $(shell cat $(TORCH_FILE) 2>/dev/null)
HAS_BUILD := $(wildcard $(TORCH_FILE) $(RUNNABLE) $(VENV)/lib/*/site-packages/torch)
ifeq ($(origin TORCH)$(HAS_BUILD),undefined)
CHOICE := torch-choice
# This is read when a later step starts, so the variables that use it are defined with = too.
TORCH = $(shell cat $(TORCH_FILE) 2>/dev/null)
endif
TORCH ?= $(LAST_TORCH)
# Empty unless the environment has another build.
SWITCH := $(if $(filter-out is-$(LAST_TORCH),is-$(TORCH)),torch-switch)
# The packages of a build. Those for CUDA 12 and 13 have other names but share files, so they can't stay side by side.
TORCH_PACKAGES := ^(torchvision|triton|cuda[-_].*|nvidia[-_](cu|nccl|nv).*)$$
PIP := $(RUN)/python -m pip install --disable-pip-version-check
REMOVE_TORCH := $(RUN)/python -m pip uninstall --yes torch \
	$$($(RUN)/python -m pip list --disable-pip-version-check --format=freeze | cut -d= -f1 | grep -E '$(TORCH_PACKAGES)')
# Only uv can choose a build of PyTorch by its name.
USED_UV = $(or $(UV),$(if $(TORCH),$(RUN)/uv))
INSTALL = $(if $(USED_UV),$(USED_UV) pip install --python $(RUN)/python $(TORCH:%=--torch-backend=%),$(PIP)) -c requirements.txt -e
# This ends a step of the installation, and shows its output only if it fails.
LOG := $(VENV)/setup.log
QUIETLY := > $(LOG) 2>&1 || { cat $(LOG) >&2; \
	echo "error: setup: the installation failed; mend what the output above names, and repeat the command" >&2; exit 1; }

CHECK_VERSION := import sys; sys.exit("%d.%d" % sys.version_info[:2] != "$(VERSION)")
# Empty unless the environment is missing, broken (its Python is gone, or it has no pip) or of another version.
REBUILD := $(shell $(RUN)/python -c 'import pip; $(CHECK_VERSION)' >/dev/null 2>&1 || echo venv-rebuild)

.DEFAULT_GOAL := demo
.PHONY: setup demo test test-quick test-all test-settings test-gpu lint format docs figures venv-rebuild torch-choice torch-switch

setup: $(INSTALLED)

# Nothing is deleted before it is known that a new environment can be made.
venv-rebuild:
	@$(PYTHON) -c '$(CHECK_VERSION)' 2>/dev/null || { \
		echo "error: setup: $(PYTHON) is $$($(PYTHON) --version 2>/dev/null || echo missing);" \
			"install Python $(VERSION), or name it: make PYTHON=PATH" >&2; exit 1; }
	@$(PYTHON) -c 'import ensurepip, venv' 2>/dev/null || { \
		echo "error: setup: $(PYTHON) can't create virtual environments;" \
			"install its venv module (Debian, Ubuntu: apt install python3-venv)" >&2; exit 1; }
	@test -f $(VENV)/pyvenv.cfg || test -z "$$(ls -A $(VENV) 2>/dev/null)" || { \
		echo "error: setup: $(VENV) is not a virtual environment; remove it, or: make VENV=FOLDER" >&2; exit 1; }
	@test ! -f $(VENV)/pyvenv.cfg || echo "setup: $(VENV) is broken or not of Python $(VERSION); replacing it"
	@echo "setup: creating the virtual environment $(VENV)"
	@$(PYTHON) -m venv --clear $(VENV)

# The dry run finds out within seconds whether PyTorch's own index can be reached.
torch-choice: TRY = $(or $(UV),$(RUN)/uv) pip install --python $(RUN)/python --torch-backend=$$build -c requirements.txt
torch-choice: $(REBUILD)
	@build=$$($(RUN)/python -I tempcons/base/runtime/torch_builds.py) || exit 1; \
	test -n "$$build" || exit 0; \
	echo "setup: installing it takes minutes; to watch that, run: tail -f $(TORCH_LOG)"; \
	if { $(if $(UV),,$(PIP) uv &&) UV_HTTP_RETRIES=0 UV_HTTP_TIMEOUT=10 $(TRY) --dry-run --no-deps torch && \
			$(TRY) -e . ; } > $(TORCH_LOG) 2>&1; then \
		echo "$$build" > $(TORCH_FILE); \
	else \
		echo "setup: the $$build build can't be installed (see $(TORCH_LOG)); taking the default build instead" >&2; \
		$(REMOVE_TORCH) $(QUIETLY); \
	fi

# Installers take any build of the right version for the one that is asked for, so the old one is removed: after a dry
# run has found the new one.
$(RUNNABLE): pyproject.toml requirements.txt $(REBUILD) $(CHOICE) $(SWITCH)
	@echo "setup: installing the missing packages. With PyTorch for a GPU, this downloads 3.5 GB and takes minutes."
	@echo "setup: to watch it, run: tail -f $(LOG)"
	@$(if $(filter $(RUN)/uv,$(USED_UV)),$(PIP) uv $(QUIETLY))
ifdef SWITCH
	@$(if $(TORCH),$(INSTALL) . --dry-run --reinstall-package torch --reinstall-package torchvision $(QUIETLY))
	@rm -f $@
	@$(REMOVE_TORCH) $(QUIETLY)
endif
	@echo "$(TORCH)" > $(TORCH_FILE)
	@$(INSTALL) . $(QUIETLY)
	@touch $@
	@echo "setup: tempcons is installed. To use it without make, run: source $(RUN)/activate"

$(INSTALLED): $(RUNNABLE)
	@echo "setup: installing the tools for tests and lint"
	@$(INSTALL) ".[dev]" $(QUIETLY)
	@$(RUN)/python -m tempcons weights fetch alexnet demo-clip eye-landmarks face-detector face-mesh hand-landmarks mobilestylegan-ffhq palm-detector person-segmenter
	@touch $@

$(WITH_EXTRAS): $(INSTALLED)
	@echo "setup: installing the extras"
	@$(INSTALL) ".[app,clip,cluster,dashboard,sweeps]" $(QUIETLY)
	@$(PIP) -c requirements.txt --no-deps hydra-ray-launcher $(QUIETLY)
	@touch $@

$(WITH_DOCS): $(RUNNABLE)
	@echo "setup: installing Sphinx"
	@$(INSTALL) ".[docs]" $(QUIETLY)
	@touch $@

demo: $(RUNNABLE)
	$(RUN)/python train.py $(DEMO_ARGS)

# The tests start many processes. Without bytecode, each would compile the package and the tests again.
PYTEST_ALONE := PYTHONDONTWRITEBYTECODE= $(RUN)/python -m pytest
# One thread for each process: more would fight over the cores.
PYTEST := OMP_NUM_THREADS=1 $(PYTEST_ALONE) -n 2

test: $(INSTALLED)
	$(PYTEST) -m "not slow or journey" $(PYTEST_ARGS)

test-quick: $(INSTALLED)
	$(PYTEST) -m "not slow" $(PYTEST_ARGS)

test-all: $(WITH_EXTRAS)
	$(PYTEST) $(PYTEST_ARGS)

test-settings: $(INSTALLED)
	TEMPCONS_TEST_CACHES=0 $(PYTEST) -m "settings and not slow" $(PYTEST_ARGS)

# One process, so that the tests don't share the GPU's memory. TF32 is off, as some compare its results with the CPU's.
test-gpu: $(INSTALLED)
	TEMPCONS_TEST_GPU=1 NVIDIA_TF32_OVERRIDE=0 $(PYTEST_ALONE) -m gpu -rfEs $(PYTEST_ARGS)

figures: $(RUNNABLE)
	$(RUN)/python -m experiments.figures "$(CLIPS)" $(TABLES) --scale $(SCALE)

lint: $(INSTALLED)
	$(RUN)/ruff check .
	$(RUN)/ruff format --check .
	$(RUN)/lint-imports --no-cache --no-logo
	$(RUN)/mypy tempcons train.py experiments

format: $(INSTALLED)
	$(RUN)/ruff check --fix-only .
	$(RUN)/ruff format .

# All pages are read again, because a changed heading can break a link on an unchanged page.
docs: $(WITH_DOCS)
	$(RUN)/sphinx-build --quiet --fail-on-warning --fresh-env --conf-dir docs/site . $(SITE)
	@echo "docs: open $(SITE)/index.html"
