// Package storage reads what ties a group to its data: the records of its volumes, who shares or inherits them, the
// hostname under which they were written, and whether an instance on a lost host might still write.
//
// It does not choose a host. Package admission does that, with these answers.
package storage
