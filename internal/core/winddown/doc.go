// Package winddown ends the groups of a cluster whose state ends with its node, such as asserver --dev. It lets all
// groups finish their tasks, and then deletes each before the groups that it may need. It never stops a machine itself: the
// deletion does, with the drains, hooks and signals of any other removal.
package winddown
