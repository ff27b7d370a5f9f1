package cluster_test

import "testing"

func TestThePageOnTheWorkflowWorks(t *testing.T) {
	t.Parallel()
	r := newReader(t)
	r.follow("docs/guide/workflow.md")
	r.checkNoGroupIsLeft()
}

func TestTheQuickStartOfTheManualWorks(t *testing.T) {
	t.Parallel()
	r := newReader(t)
	r.follow("docs/README.md")
	r.checkOnce(shownCommand{line: "asctl group delete web --force --yes --wait"})
}
