# "make" or "make help" lists the targets. Needs Go (the version in go.mod) and
# a POSIX shell; lint installs its tools under .tools.
GOLANGCI_LINT_VERSION = v2.15.0
GOVULNCHECK_VERSION   = v1.9.0
ACTIONLINT_VERSION    = v1.7.12

VERSION  ?= $(shell deploy/package/version.sh)
PORT     ?= 8600
FUZZTIME ?= 10s
SEEDS    ?= 20
RANGE    ?= 1-200
BENCH    ?= .
PREFIX   ?= /usr/local
DESTDIR  ?=
DIST     ?= dist
ARCHS    ?= amd64 arm64
# Packages whose concurrency the race detector looks at in "make test-full". It leaves out NO_RACE, large
# packages that start no goroutine and have no lock.
RACE     ?= ./cluster/... ./dispatch/... ./fsm/... ./api/... ./cmd/internal/node/... ./cmd/internal/demo/... ./cmd/internal/cli/...
NO_RACE   = ./api/certfile ./api/configfile ./api/importer $(addprefix ./api/console/internal/,access catalogue events health nodes setup)
# It also looks at whole nodes, afterwards: they run in real time and need two cores to themselves.
RACE_ALONE = ./cmd/internal/node ./cmd/internal/node/e2e
# Without raft itself: its log lines race with changes of members (hashicorp/raft issue 681).
RACEFLAGS = -race -gcflags=github.com/hashicorp/raft=-race=false
TOOLS     = $(CURDIR)/.tools
# Static binaries that run on every distribution; the race detector needs cgo.
export CGO_ENABLED = 0
# For tests too, so that they and the binaries share what is compiled. Binaries are stripped, which
# leaves stack traces and profiles as they are; for a debugger, use go build.
BUILDFLAGS = -trimpath -gcflags=all=-dwarf=false
export GOFLAGS := $(filter-out $(BUILDFLAGS),$(shell go env GOFLAGS)) $(BUILDFLAGS)
# Functions start on a cache line, as in process.LinkFlags; BENCH.md says why.
GO_BUILD  = go build -ldflags '-s -w -funcalign=64 -X main.version=$(VERSION)'
# The compiler and the linker collect no garbage below a limit, which saves a tenth of their time.
NO_GC     = GOGC=off GOMEMLIMIT=768MiB
# Vet is a part of lint.
GO_CHECK  = $(NO_GC) go test -vet=off -exec 'env GOGC=300 GOMEMLIMIT=off'
GO_TEST   = $(GO_CHECK) -shuffle=on -timeout 10m
GO_RACE   = CGO_ENABLED=1 $(GO_CHECK) $(RACEFLAGS) -short -timeout 20m
CHART     = deploy/kubernetes/Chart.yaml
GENERATED = docs/reference/configuration.md $(CHART)
# Packages that "make test" leaves to "make test-long": whole nodes and clusters, the console's screens, and the
# tools around belfry. Most of their time is that of compiling and linking, so marks on tests would not help.
SCREENS   = $(addprefix ./api/console/internal/,access catalogue events health nodes portal setup)
SLOW      = ./cmd/internal/node ./cmd/internal/node/e2e ./cmd/belfry ./cluster $(SCREENS) ./api/importer ./api/configfile/internal/openapi \
            ./chaos/... ./cluster/clustertest ./cluster/transport/memnet ./dispatch/dispatchtest $(addprefix ./cmd/internal/,bench bucket demo gendocs released node/datadir)
FAST      = $(filter-out $(shell go list $(SLOW)),$(shell go list ./...))
# What it runs of them: the main job on whole nodes, the data of every release, and raft groups under faults.
MAIN_JOB  = ^Test(Node_endToEnd|Released_(logs|\w*[sS]tate)|Group_|Nemesis)
# The jobs of "make test", and the folder for their logs.
TEST_JOBS = test-node test-go chaos-smoke
TEST_LOGS := bin/.test-$(shell date +%Y%m%d-%H%M%S)

.PHONY: help build install dist clients image binaries bin/share run cluster test test-node test-go test-long test-marked test-slow test-full test-more interop browser kube screenshots race-quick race-long race sim sim-books sim-days chaos chaos-smoke drills mutants soak figures fuzz bench bench-check cover lint generate
help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## /{printf "  %-11s %s\n", $$1, $$2}' Makefile
build: ## build bin/belfry
	$(GO_BUILD) -o bin/belfry ./cmd/belfry
install: build bin/share ## install the binary, man pages, completions and a systemd unit (PREFIX=/usr/local, DESTDIR=)
	deploy/package/install.sh bin/belfry bin/share "$(DESTDIR)" "$(PREFIX)"
dist: binaries bin/share ## archives, .deb and .rpm for linux (ARCHS="amd64 arm64"), the Helm chart and their checksums, in DIST=dist
	deploy/package/dist.sh $(VERSION) bin/share "$(DIST)" $(ARCHS)
clients: ## the TypeScript and Python clients as an npm package and a wheel, in DIST=dist; needs Node.js 20 and Python 3.10
	deploy/package/clients.sh $(VERSION) "$(DIST)"
image: binaries ## an OCI image for the same platforms, DIST/belfry_VERSION_image.tar
	go -C deploy/tools run ./image -version $(VERSION) -out "$(abspath $(DIST))/belfry_$(VERSION)_image.tar" $(foreach a,$(ARCHS),$(a)="$(abspath $(DIST))/bin/$(a)/belfry")
binaries:
	@set -e; for a in $(ARCHS); do GOOS=linux GOARCH=$$a $(GO_BUILD) -o "$(DIST)/bin/$$a/belfry" ./cmd/belfry; done
bin/share: build
	rm -rf bin/share && go run ./cmd/internal/gendocs -share bin/share
run: build ## one node with a webhook, sample events, and lines to copy (PORT=8600)
	@bin/belfry demo --port $(PORT)
cluster: build ## the same with three nodes (PORT=8600)
	@bin/belfry demo --nodes 3 --port $(PORT)
# It first compiles what the three jobs share, without linking. Tests of whole nodes and the
# smoke run mostly wait, so they run beside the other packages.
test: ## the quick tests, the main job on whole nodes, and failovers on three real ones; needs only Go
	$(NO_GC) go list -export ./cmd/belfry ./chaos/cmd/chaos > /dev/null
	@$(MAKE) --no-print-directory -j3 $(TEST_JOBS:%=logged-%) TEST_LOGS=$(TEST_LOGS)
	@.ci/failures $(TEST_LOGS) $(TEST_JOBS)
logged-%:
	@mkdir -p $(TEST_LOGS); { $(MAKE) $* 2>&1 && touch $(TEST_LOGS)/$*.passed; } | tee $(TEST_LOGS)/$*.log
# .ci/long finds the tests that are marked //test:long.
test-node:
	long=$$(.ci/long pattern) && $(GO_TEST) -run '$(MAIN_JOB)' -skip "$$long" ./cmd/internal/node ./cluster
test-go:
	@long=$$(.ci/long pattern) && $(GO_TEST) -skip "$$long" -p 3 $(FAST)
test-long: ## the tests marked //test:long, and all tests of whole nodes, clusters, screens and tools (part of test-full)
	@$(MAKE) --no-print-directory -j2 test-marked test-slow
test-marked:
	@long=$$(.ci/long pattern) && $(GO_TEST) -run "$$long" $$(go list $$(.ci/long packages) | grep -Fx $(FAST:%=-e %))
test-slow:
	$(GO_TEST) -timeout 20m -p 2 $(SLOW)
test-full: test test-more ## test, then the long tests, the race detector, the chart, interop and browser; installs what they need
test-more: test-long
	$(MAKE) race-quick
	go -C deploy/tools test -count=1 -timeout 10m ./...
	$(MAKE) interop
	$(MAKE) browser
interop: ## webhooks and the API against a real nginx, webhooks against Apache, HAProxy, Node.js, Python, OpenSSL, an OAuth server and libraries that verify signatures, installed under .tools, clients generated from the API document, CloudEvents SDKs, syslog-ng as a forwarder, the history archive with MinIO and DuckDB, the commands of the manual and of /docs, and the Debian package (part of test-full)
	$(GO_CHECK) -tags interop -run Interop -v -count=1 -timeout 20m ./dispatch/webhook ./cmd/internal/backup ./cmd/internal/bucket ./cmd/internal/node/e2e ./cmd/belfry
# One package after the other: four tabs keep two cores busy.
browser: ## the console in a headless Chromium, installed from Debian when missing (part of test-full)
	$(GO_CHECK) -tags browser -run Browser -v -p 1 -parallel 4 -count=1 -timeout 25m ./api/console/... ./cmd/internal/node/e2e ./cmd/belfry
kube: ## the Helm chart with Helm 3 and 4 against a real kube-apiserver, installed under .tools with micromamba
	go -C deploy/tools test -tags kube -run Kube -count=1 -timeout 40m ./chart
screenshots: ## the manual's pictures in docs/screenshots, from a node that has delivered events for 25 minutes (TRAFFIC=5s for a trial)
	.ci/browser > /dev/null
	go test -tags browser -run TestScreenshots -count=1 -timeout 60m ./cmd/internal/node/e2e -args -screenshots "$(CURDIR)/docs/screenshots" -traffic $(or $(TRAFFIC),25m)
race-quick: SELECT = -skip
race-long: SELECT = -run
race-quick: ## the race detector on the tests that are not marked //test:long (part of test-full)
race-long: ## the race detector on those that are
race-quick race-long:
	@long=$$(.ci/long pattern) && $(GO_RACE) $(SELECT) "$$long" $(filter-out $(shell go list $(NO_RACE) $(RACE_ALONE)),$(shell go list $(RACE)))
	@long=$$(.ci/long pattern) && $(GO_RACE) $(SELECT) "$$long" -p 1 $(RACE_ALONE)
race: ## the whole test suite under the race detector, in every package and at full size
	CGO_ENABLED=1 go test $(RACEFLAGS) -shuffle=on -timeout 30m ./...
sim: ## clusters in virtual time: SEEDS=20 further seeds, or as many as SIM_HOURS=N hours of virtual time take
	BELFRY_SIM_SEEDS=$(SEEDS) go test -count=1 -timeout 60m ./cluster/... ./dispatch/...
	BELFRY_SIM_SEEDS=$(if $(SIM_HOURS),0,$(SEEDS)) BELFRY_SIM_HOURS=$(SIM_HOURS) GOGC=400 go test -count=1 -timeout 0 -v -run Sim ./cmd/internal/node
sim-days: ## a whole node disables an endpoint that fails for a virtual day (some minutes)
	BELFRY_SIM_DAYS=1 go test -run TestSim_abandonedEndpoint ./cmd/internal/node
sim-books: ## history, usage, archive and erasure of whole nodes in virtual time, for the seeds RANGE=1-200
	BELFRY_SIM_RANGE=$(RANGE) GOGC=400 go test -count=1 -timeout 0 -v -run Sim_books ./cmd/internal/node
chaos: build ## real processes under faults, with reports in chaos-out: eight minutes, or CHAOS_MINUTES=120
	go build -o bin/chaos ./chaos/cmd/chaos
	bin/chaos run -binary bin/belfry $(if $(CHAOS_MINUTES),-minutes $(CHAOS_MINUTES)) $(CHAOS)
# Tests walk the source tree while the nodes' files come and go; they pass over hidden folders.
chaos-smoke: build ## the same for half a minute: kill and partition of leaders; judges no times, so that a busy machine cannot fail it
	go build -o bin/chaos ./chaos/cmd/chaos
	bin/chaos run -binary bin/belfry -untimed -seed 21 -nodes 3 -nemesis kill-leader,isolate-leader -workload w1,w2,w3,w6,w10 -seconds 16 -longest 4 -out bin/.chaos-smoke
drills: ## what operators do and machines suffer, acted out on real processes under load (DRILL=name selects)
	go test -tags drill -run 'Drill_$(DRILL)' -count=1 -v -timeout 60m ./chaos/drill
mutants: ## bugs on purpose, each of which a checker must find
	go build -o bin/chaos ./chaos/cmd/chaos
	bin/chaos mutants $(MUTANTS)
soak: ## three nodes with small limits under load for SOAK=20m; fails if memory, goroutines, descriptors or disk still grow in the second half
	go test -tags chaos -run Soak -count=1 -v -timeout 0 ./cmd/internal/bench -soak $(or $(SOAK),20m)
figures: ## real processes, killed under load; prints the figures of BENCH.md
	go test -tags chaos -run Chaos -count=1 -v -timeout 100m ./chaos
fuzz: ## every fuzz target for FUZZTIME=10s
	@set -e; for p in $$(go list ./...); do for f in $$(go test -list '^Fuzz' $$p | grep '^Fuzz' || true); do \
	  echo "$$p $$f"; go test -run '^$$' -fuzz "^$$f$$" -fuzztime $(FUZZTIME) $$p; done; done
bench: ## the benchmarks (BENCH=. selects)
	go test -run '^$$' -bench '$(BENCH)' -benchmem -timeout 60m ./...
bench-check: ## one fast host and a fleet of slow ones, against release 0.4 and the reference: fails when 6 to 25 % worse than kept (25 minutes; CHECK=-update keeps new ones)
	go test -tags chaos -run Figures_check -count=1 -v -timeout 40m ./cmd/internal/bench $(CHECK)
cover: ## coverage of the tests, in cover/index.html
	mkdir -p cover && go test -coverpkg=./... -coverprofile=cover/all ./... && go tool cover -html=cover/all -o cover/index.html && go tool cover -func=cover/all | tail -1
generate: ## write the generated files again
	go generate ./...
	sed -E "s/^(version|appVersion): .*/\1: $$(cat cmd/belfry/VERSION)/" $(CHART) > $(CHART).new && mv $(CHART).new $(CHART)
# actionlint would also run shellcheck and pyflakes where they are installed, and so differ between machines.
lint: $(TOOLS)/golangci-lint-$(GOLANGCI_LINT_VERSION) $(TOOLS)/govulncheck-$(GOVULNCHECK_VERSION) $(TOOLS)/actionlint-$(ACTIONLINT_VERSION) ## linters, vet for darwin, tidy go.mod, generated files, workflows, the TypeScript and Python clients, known vulnerabilities
	go mod tidy -diff && go -C deploy/tools mod tidy -diff && go -C deploy/tools vet -tags kube ./...
	sha256sum $(GENERATED) > $(TOOLS)/generated && $(MAKE) generate && sha256sum --check --quiet $(TOOLS)/generated
	GOGC=300 $(TOOLS)/golangci-lint-$(GOLANGCI_LINT_VERSION) run ./...
	GOOS=darwin GOARCH=arm64 $(NO_GC) go vet -gcflags='all=-N -l -dwarf=false' ./...
	$(TOOLS)/actionlint-$(ACTIONLINT_VERSION) -shellcheck= -pyflakes= .github/workflows/*.yml
	.ci/lint-clients
	.ci/vulncheck $(TOOLS)/govulncheck-$(GOVULNCHECK_VERSION)
$(TOOLS)/golangci-lint-%:
	GOBIN=$(TOOLS) $(NO_GC) go install github.com/golangci/golangci-lint/v2/cmd/golangci-lint@$* && mv $(TOOLS)/golangci-lint $@
$(TOOLS)/govulncheck-%:
	GOBIN=$(TOOLS) $(NO_GC) go install golang.org/x/vuln/cmd/govulncheck@$* && mv $(TOOLS)/govulncheck $@
$(TOOLS)/actionlint-%:
	GOBIN=$(TOOLS) $(NO_GC) go install github.com/rhysd/actionlint/cmd/actionlint@$* && mv $(TOOLS)/actionlint $@
