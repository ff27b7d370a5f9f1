// Package dumps has the built-in commands that dump a database, and that read such a dump back. A backup stores only
// the database's name, so a later fix of a command also applies to earlier backups.
package dumps

import (
	_ "embed" // for the scripts
	"slices"
)

// The scripts read the container's variables, so a manifest has no credential. Each official image has bash.
var (
	//go:embed postgres-connect.bash
	postgresConnect string
	//go:embed postgres-dump.bash
	postgresDump string
	//go:embed postgres-restore.bash
	postgresRestore string
	//go:embed mysql-connect.bash
	mysqlConnect string
	//go:embed mysql-dump.bash
	mysqlDump string
	//go:embed mysql-restore.bash
	mysqlRestore string
)

// Database names a pair of commands. Backups store it.
type Database string

// The databases with built-in commands.
const (
	Postgres Database = "postgres"
	MySQL    Database = "mysql" // also MariaDB
)

// WarningPrefix starts a line of a dump's error output that says what the dump lacks.
const WarningPrefix = "backup warning: "

// Options say how a dump is loaded. The zero value is a restore in place.
type Options struct {
	// KeepsUsers leaves the passwords of all users that the server's first start has created, as for a staging copy.
	KeepsUsers bool
	// KeepsGoing prints each statement that fails as a line of the error output, and goes on.
	KeepsGoing bool
}

type scripts struct{ dump, restore string }

var databases = map[Database]scripts{
	Postgres: {postgresConnect + postgresDump, postgresConnect + postgresRestore},
	MySQL:    {mysqlConnect + mysqlDump, mysqlConnect + mysqlRestore},
}

// IsKnown reports whether this release has commands of that name.
func (d Database) IsKnown() bool { return databases[d].dump != "" }

// Dump returns the command that prints the data.
func (d Database) Dump() []string { return []string{"bash", "-c", databases[d].dump} }

// Restore returns the command for a group's policy.
func (d Database) Restore() []string { return []string{"bash", "-c", databases[d].restore} }

// Load returns Restore with options.
func (d Database) Load(Options) []string { return d.Restore() }

// Of returns the database whose Dump or Restore the command is, or "".
func Of(command []string) Database {
	for d := range databases {
		if slices.Equal(command, d.Dump()) || slices.Equal(command, d.Restore()) {
			return d
		}
	}
	return ""
}
