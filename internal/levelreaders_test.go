package internal_test

import (
	"go/ast"
	"slices"
	"testing"
)

// levelSelectors are the fields, methods and constants that tell the level of a state or of a node.
var levelSelectors = []string{"StateLevel", "GetStateLevel", "KnownLevel", "RaiseStateLevel"}

// levelReaders are the files that use them. None lets a feature depend on a level.
var levelReaders = map[string][]string{
	"they decide who leads, votes and migrates": {
		"internal/cluster/config.go", "internal/cluster/level.go", "internal/cluster/migration.go", "internal/cluster/migration_save.go",
		"internal/cluster/node.go",
	},
	"they keep a request or a program from a node that is too old for it": {
		"cmd/asctl/client/upgrade.go", "cmd/asctl/command/upgrade.go", "cmd/asctl/setup/upgrade.go", "internal/rpc/forward_level.go",
	},
	"they store or show a level": {
		"cmd/asserver/main.go", "internal/autoscaling/cluster.go", "internal/cluster/backup/migration.go", "internal/cluster/status.go",
		"internal/fsm/flat.go", "internal/fsm/level.go", "internal/rpc/v1/cluster_convert.go",
	},
	"they build states for tests": {
		"internal/core/control/controltest/world.go", "internal/rpc/rpctest/cluster.go", "internal/rpc/rpctest/node.go",
	},
}

func TestNoDecisionReadsTheStateLevel(t *testing.T) {
	isUsed := map[string]bool{}
	for _, readers := range levelReaders {
		for _, reader := range readers {
			isUsed[reader] = false
		}
	}
	for _, f := range sources(t) {
		if !within(f.pkg, "internal") && !within(f.pkg, "cmd") {
			continue
		}
		for node := range ast.Preorder(f.file) {
			read, isSelector := node.(*ast.SelectorExpr)
			if !isSelector || !slices.Contains(levelSelectors, read.Sel.Name) {
				continue
			}
			if _, isListed := isUsed[f.name]; !isListed {
				t.Errorf("%s reads %s: a leader's state always has the newest level, so no feature may ask for it",
					f.fset.Position(read.Pos()), read.Sel.Name)
				continue
			}
			isUsed[f.name] = true
		}
	}
	for reader, used := range isUsed {
		if !used {
			t.Errorf("%s reads no level: take it out of levelReaders", reader)
		}
	}
}
