// Package removals records what happens when a cause wants an instance gone, and something holds it.
//
// Each file in testdata has the stories of one cause, one for each hold. A story's time starts with its cause. It has the
// states of the held instance, the calls to its machine, the launches, the group's conditions and refresh, and whether
// the instance would be refused a new protection or a renewal. A value of "-" ends the former one.
// Where a replacement launches first, a hold may also begin during that launch; a single-use instance is held from its start.
//
// The stories use only operations, passes, reports and records, so they do not depend on where a decision is made. A
// launch takes two minutes. A pass runs each minute, and each half hour once a story is old and quiet. A program exits
// at its stop signal unless it is busy.
//
// After an intended change, rewrite the files and read their difference:
//
//	go test ./test/removals -update
package removals
