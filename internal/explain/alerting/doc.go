// Package alerting decides which findings a notification target is told, and when. What a target has been told is in
// its ledger in the replicated state, which changes in the same transaction as its outbox. The package finds nothing
// and sends nothing: package lookout brings it the findings of `asctl doctor`, and the scheduler empties the outbox.
package alerting
