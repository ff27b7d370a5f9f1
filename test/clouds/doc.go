// Package clouds tests the cloud providers with three real nodes, behind a proxy that injects faults.
package clouds
