// Package changeset compares manifests with the server's resources, and prints or makes the changes: apply, diff and
// delete -f. Each document is a step and a request of its own. It knows no flag and reads no file, and leaves the order
// of a Compose project's services to compose/driver.
package changeset
