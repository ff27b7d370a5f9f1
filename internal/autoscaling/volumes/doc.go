// Package volumes decides where a group may run, given its volumes. It is pure. Placement, the check before a launch,
// drains and explanations all read the result of Decide, and keep these invariants:
//
//   - A volume's name has one record, and so one host with its data.
//   - A group that a volume binds starts on that host, or waits and says why.
//   - Only a person ends that: by a release, a move, an edit, or by removing the volume. A forced drain releases
//     the volumes of a group that has only kept ones, and a kept volume on a rented host is released from the start.
//   - A release only permits: the group stays with its data while that host can take it.
//   - The groups that share a volume leave its host together.
//   - The engines outrank a record that they have not confirmed. Between two copies, a person chooses.
//
// ChooseBackup is here because asctl needs it too. The other decisions about volumes are in the packages below this
// one, which it does not import:
//
//	moves    the phases of a move to another host, and of a restore
//	backups  what is saved, how and when; which backups stay, and which one a restore takes
//	dumps    the built-in commands that dump a database, and that load the dump
//	inspect  the comparison of the state with what the engines report
//	keeper   the leader's loops, which call the hosts; the only one that is not pure
//
// The records are in package autoscaling, the operations in control, the rights in ownership, and the findings in
// explain. The Docker provider has all that touches a volume's files.
package volumes
