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
package volumes
