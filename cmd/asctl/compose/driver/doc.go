// Package driver carries out apply, diff and delete for a Compose project. It reads the cluster, has compose/apply
// make the plan, builds the images, and gives each service its manifests when those that it depends on are ready.
// It keeps no state between commands, and knows no flag by itself: package command fills in Flags.
package driver
