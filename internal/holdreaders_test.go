package internal_test

import (
	"go/ast"
	"slices"
	"strings"
	"testing"
)

// holdSelectors are the fields, methods, functions and constants that tell what holds an instance.
var holdSelectors = []string{
	"Protected", "ProtectedUntil", "SelfProtectedUntil", "OnlySelfProtected", "JobsUntil", "IsProtectedByOthers",
	"HasProtectedTask", "ProtectionEnd", "NextProtectionExpiry",
	"disruption.MayHaveTask", "disruption.MayBeBusy", "disruption.OutlastsForce", "disruption.JobIn",
	"autoscaling.Busy", "autoscaling.Idle", "autoscaling.BusyUnknown",
}

// holdReaders are the files and functions beside package disruption that use them. None decides whether a removal begins.
var holdReaders = map[string][]string{
	"they set, store or end a protection": {
		"autoscaling/instance_protection.go", "autoscaling/instance_trouble.go JobsUntil", "core/control/instance_protection.go",
		"core/upkeep/protection.go", "core/upkeep/adapt_record.go", "core/upkeep/downtime.go", "fsm/warm.go",
		"core/lifecycle/protected_task.go RecordLateTask", "core/assess/replace/job_in_instance.go TakesJob",
		"core/lifecycle/job_in_instance.go", "core/lifecycle/adoption.go", "core/lifecycle/launcher.go", "core/lifecycle/warm_out.go",
	},
	"they run the busy check, or delay the parking of a machine by it": {
		"scheduler/busy.go record", "scheduler/busy_forms.go ask", "scheduler/finishing.go checkStillIdle",
		"scheduler/busy_watch.go",
	},
	"they record a start or a stop, so that an instance that leaves anyway may finish": {
		"core/lifecycle/job_backup.go AbandonBackupStop", "core/lifecycle/deadline.go presumeStart",
		"core/assess/finishing.go LeavesUnstarted", "core/lifecycle/finishing.go yieldToSuccessor",
		"core/assess/finishing.go HasTasksToFinish",
	},
	"they count capacity, or judge a version or a change of the group": {
		"core/assess/comeback.go StaysForOthers", "core/plan/demand_size.go", "core/upkeep/host_demand.go leavesSoon",
		"core/judge/busy.go", "core/judge/outcomes.go", "core/control/busy_check.go", "core/control/single_use.go hidesTasks",
		"explain/doubts_inherited.go",
	},
	"they find the cause of a removal, which then needs its verdict": {
		"core/upkeep/silent.go judge",
	},
	"they show the state": {
		"rpc/v1/instance_convert.go", "rpc/v1/list_fields.go", "core/assess/admission/busy_victims.go pick",
		"explain/busy.go describeBusy", "explain/busy.go failingBusyCheck", "explain/state.go", "explain/single_use.go",
		"explain/findings_service.go", "explain/host_reboot.go RebootDrainOf", "core/control/controltest/story/story.go",
		"explain/findings_workers.go longestFailing",
	},
}

func TestOnlyDisruptionDecidesByWhatHoldsAnInstance(t *testing.T) {
	isUsed := map[string]bool{}
	for _, readers := range holdReaders {
		for _, reader := range readers {
			isUsed[reader] = false
		}
	}
	for _, f := range sources(t) {
		file, isInternal := strings.CutPrefix(f.name, "internal/")
		hasOnlyMessages := within(f.pkg, "internal/rpc/dialects")
		if !isInternal || hasOnlyMessages || f.pkg == "internal/core/disruption" {
			continue
		}
		for _, declaration := range f.file.Decls {
			read := firstHoldSelector(declaration)
			if read == nil {
				continue
			}
			reader := file
			if _, isListed := isUsed[file]; !isListed {
				reader += " " + functionName(declaration)
			}
			if _, isListed := isUsed[reader]; !isListed {
				t.Errorf("%s reads %s: ask disruption.Decide, or list %q in holdReaders if it decides no removal",
					f.fset.Position(read.Pos()), read.Sel.Name, reader)
			}
			isUsed[reader] = true
		}
	}
	for reader, used := range isUsed {
		if !used {
			t.Errorf("%s reads no hold: take it out of holdReaders", reader)
		}
	}
}

func functionName(declaration ast.Decl) string {
	if function, ok := declaration.(*ast.FuncDecl); ok {
		return function.Name.Name
	}
	return "(declaration)"
}

func firstHoldSelector(declaration ast.Decl) *ast.SelectorExpr {
	for node := range ast.Preorder(declaration) {
		selector, ok := node.(*ast.SelectorExpr)
		if !ok {
			continue
		}
		name := selector.Sel.Name
		// The reason of an error and a note are called Protected, too.
		if x, ok := selector.X.(*ast.Ident); ok && slices.Contains([]string{"autoscaling", "disruption", "note"}, x.Name) {
			name = x.Name + "." + name
		}
		if slices.Contains(holdSelectors, name) {
			return selector
		}
	}
	return nil
}
