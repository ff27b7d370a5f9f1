// Package versions reads which version a group and its instances run, and how far a change of it has come: the goal
// and the trial of a refresh, pinned images, outdated instances, and the preDeploy job.
//
// It does not decide a refresh's next step, which package upkeep does.
package versions
