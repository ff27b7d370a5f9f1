#!/bin/sh
# Runs every static check, prints the time of each, and fails if any of them fails.
# usage: tools/lint.sh [CHECK...]
# CHECK: format, synctest, build, golangci, dialects, protos, generated, console, workflows
set -eu
cd "$(dirname -- "$0")/.."
. tools/go-env.sh

# Apart from vet, golangci-lint reports only on Go files that this commit does not have.
baseline=b21bfb9aba04c561fe57e5dd8e38d0797d38ccd8
# The API stays compatible with the previous release. test/cluster/released_test.go names the same commit.
released=4a6ed13bf361653a62e76886b2a30f6b1e03818d

for commit in $baseline $released; do
	if ! git cat-file -e "$commit^{commit}" 2>/dev/null; then
		echo "lint compares with commit $commit, which this clone lacks: run git fetch --unshallow" >&2
		exit 1
	fi
done

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

check_format() {
	git ls-files --cached --others --exclude-standard -- '*.go' ':!*.pb.go' ':!*.pb.gw.go' |
		while read -r file; do [ ! -e "$file" ] || echo "$file"; done | xargs gofmt -l >"$scratch/unformatted"
	if [ -s "$scratch/unformatted" ]; then
		echo "not formatted (gofmt -w):"
		cat "$scratch/unformatted"
		return 1
	fi
}

check_synctest() {
	if git --no-pager grep --untracked -nF 'synctest.Test(' -- '*.go' ':!internal/sys/bubble'; then
		echo "use bubble.Test; package internal/sys/bubble says why"
		return 1
	fi
}

check_build() { go build ./...; }

# check_golangci analyzes all packages once. Findings of vet count in all files that are not generated,
# and those of the other linters in new files.
check_golangci() {
	tools/new-go-files.sh $baseline >"$scratch/new"
	git ls-files --cached --others --exclude-standard -- '*.go' | grep -vxFf "$scratch/new" >"$scratch/old"
	tools/golangci-lint.sh run --enable govet --uniq-by-line=false --issues-exit-code 0 --show-stats=false \
		--output.text.path "$scratch/findings" --output.text.print-issued-lines=false --output.text.colors=false ./...
	awk -F : '
		NR == FNR { old[$0]; next }
		$1 in old && !/\((govet|typecheck)\)$/ { next }
		{ print; found = 1 }
		END { exit found }
	' "$scratch/old" "$scratch/findings"
}

# check_dialects lints the module test/dialects. It leaves out the linters that would analyze the SDKs, too.
check_dialects() {
	test/dialects/run.sh ../../tools/golangci-lint.sh run --disable staticcheck,unused,exhaustive
}

check_protos() {
	tools/buf.sh lint proto
	tools/buf.sh format --diff --exit-code proto
	# The release's files are compiled with today's configuration and imports.
	mkdir -p "$scratch/released/tools/bin"
	git archive --output "$scratch/released.tar" $released proto
	tar -xf "$scratch/released.tar" -C "$scratch/released"
	cp buf.yaml "$scratch/released"
	cp -R tools/bin/include "$scratch/released/tools/bin"
	tools/buf.sh breaking proto --against "$scratch/released/proto"
}

check_generated() { tools/generate.sh --check; }

check_console() { tools/console.sh check; }

check_workflows() {
	prefix=$(tools/go-tool.sh github.com/rhysd/actionlint/cmd/actionlint 1.7.12)
	# Without the optional linters, the result does not depend on what else is installed.
	"$prefix/bin/actionlint" -shellcheck= -pyflakes=
}

[ $# -gt 0 ] || set -- format synctest build golangci dialects protos generated console workflows
failed=
for check; do
	start=$(date +%s)
	# A subshell in a condition would ignore set -e.
	set +e
	(set -e && "check_$check")
	status=$?
	set -e
	[ $status -eq 0 ] || failed="$failed $check"
	echo "lint: $check took $(($(date +%s) - start)) s"
done
if [ -n "$failed" ]; then
	echo "lint failed:$failed" >&2
	exit 1
fi
