// Package disruption decides whether an instance may go now.
//
// A Cause wants an instance gone, a Hold keeps it, and one table has the Action for each pair. The strictest hold wins.
// No removal begins without a Verdict of this package, and no other decision reads a protection or a busy answer. How many
// instances go, and which of those that may, is left to the callers.
//
// A busy answer is read only for a cause that waits for it, since reading one makes the leader ask. Deciding allocates
// nothing, unless it has to find a host. The package is pure.
package disruption
