package contracttest

import "context"

// ClusterName is the id of the cluster that owns the machines of the tests.
const ClusterName = clusterName

// CloudTest is one of the tests of Cloud.
type CloudTest struct {
	name string
	run  func(T, computeCase)
}

// Run runs the test outside "go test".
func (c CloudTest) Run(ctx context.Context, fresh func(t T) ComputeFixture) Outcome {
	return run(ctx, c.name, func(t T) { c.run(t, computeCase{ComputeFixture: fresh(t)}) })
}
