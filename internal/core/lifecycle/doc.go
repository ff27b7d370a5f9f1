// Package lifecycle moves instances and activities through their lives: it enters
// a state, begins and ends its steps, waits in hooks, launches, removes and
// replaces instances, and opens and settles the activities that they belong to.
//
// It carries out and does not decide: packages upkeep, reports and control call it
// with a decision made. It is pure: time and ids come from the transaction. It has
// only what changes records; questions about them are in package assess.
//
// A record belongs to the state once it is put. Functions that take a record as
// "the caller's own copy" put a copy of it, so that the caller may go on changing
// its own. A function that removes instances may end other activities and so
// change the group: read the group again afterwards.
package lifecycle
