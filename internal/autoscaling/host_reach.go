package autoscaling

// Reach is a node's answer to the leader's question whether it reaches the engine of a host. Nodes send each other the
// numbers.
type Reach uint8

const (
	ReachUnknown   Reach = iota // the node's release does not know the question
	ReachPending                // the node is still trying
	ReachSucceeded              // the engine responds, with the data that it had
	ReachFailed
)
