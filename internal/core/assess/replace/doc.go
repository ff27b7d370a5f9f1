// Package replace says how an instance is replaced, whatever the cause: whether the new one comes first, the old one
// leaves first, or both wait, and where the new one goes. It also finds the moves that balance a group's zones.
//
// Replacer.Decide is the way in. Package upkeep finds the instances that are due, and lifecycle records the result.
package replace
