// Package backups decides about the backups in the cluster's repository: what is saved, how and when, which backups
// stay, and which ones a restore takes. It is pure: package keeper runs restic, and reports here. DESIGN.md has the
// reasons for these invariants:
//
//   - A snapshot is a backup only with the tag "good", which it gets once it is known to be whole.
//   - A cluster removes only its own snapshots, and none of a volume whose backup has shrunk.
//   - A group is stopped only while its backup's job is unfinished, and at most for assess.MaxBackupStop.
//   - No volume is created beside a backup, or before the repository was listed, unless a person has released it.
//   - A volume's backups go by its id. Only a restore in place gives a volume the id of another.
//   - A command that is stored with a backup runs only for a caller who has named its digest.
package backups
