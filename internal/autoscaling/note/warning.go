package note

import "slices"

// warnings are the notes that deserve attention even if their activity succeeds.
var warnings = []Note{
	HookJobFailed(), ImageNotRenewed(), MoveBacksUp(), StartsAnyway(), VolumeCreatedBlind(), VolumeLeftBehind(),
	VolumeStartsEmpty(), VolumeUnkeptWarning(), VolumeWasRemoved(), VolumeWrittenToo(),
}

// IsWarning reports whether the note deserves attention even if its activity succeeds.
func (n Note) IsWarning() bool { return slices.ContainsFunc(warnings, n.SameCode) }
