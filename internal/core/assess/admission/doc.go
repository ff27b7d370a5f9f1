// Package admission says whether a launch may begin now, and where: its obstacle, the zones and types that are not in
// backoff, the quota, the room on hosts, the host of its volumes, and which hosts could be rented for it. It also
// chooses the instances that leave, in a scale-in or to give way to a launch.
//
// ObstacleOf and Start are the ways in. It only reads; package lifecycle records the launch.
package admission
