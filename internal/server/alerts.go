package server

import (
	"context"

	"github.com/asctl/as/internal/scheduler/lookout"
)

// lookOut tells notification targets of findings, for one term of leadership.
func (n *Node) lookOut(ctx context.Context) {
	lookout.Lookout{Node: n.cluster, Findings: n.findings, Logger: n.log.Named("alerts")}.Run(ctx)
}
