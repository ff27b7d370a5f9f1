// Package metrics keeps recent measurements of groups in memory and computes
// statistics over them. The leader receives the samples and ships them to the other
// nodes, so that the next leader has them. It reports which periods may lack
// samples.
//
// The package decides nothing. Its series are bounded per group and in total, and
// so is the memory of all samples that no alarm compares.
package metrics
