// Package dumps has the built-in commands that dump a database, and that read such a dump back. A backup stores only
// the database's name, so a later fix of a command also applies to earlier backups.
package dumps

import (
	"crypto/sha256"
	_ "embed" // for the scripts
	"fmt"
	"slices"
	"strings"
)

// The scripts read the container's variables, so a manifest has no credential. Each official image has bash,
// except those of Redis and Valkey on Alpine.
//
// These are in policies, where `asctl diff` would show any change.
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
	//go:embed redis-connect.sh
	redisConnect string
	//go:embed redis-dump.sh
	redisDump string
	//go:embed redis-restore.sh
	redisRestore string
)

// Only the leader adds these, so fixes belong here. A database's load script defines the functions that load.bash calls.
var (
	//go:embed load.bash
	load string
	//go:embed postgres-load.bash
	postgresLoad string
	//go:embed mysql-load.bash
	mysqlLoad string
	//go:embed mysql-warn.bash
	mysqlWarn string
	//go:embed redis-fork.sh
	redisFork string
	//go:embed redis-login.sh
	redisLogin string
)

// Database names a pair of commands. Backups store it.
type Database string

// The databases with built-in commands.
const (
	Postgres Database = "postgres"
	MySQL    Database = "mysql" // also MariaDB
	Redis    Database = "redis" // also Valkey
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

type scripts struct{ connect, prepare, dump, restore, load string }

var databases = map[Database]scripts{
	Postgres: {connect: postgresConnect, dump: postgresDump, restore: postgresRestore, load: postgresLoad},
	MySQL:    {connect: mysqlConnect, prepare: mysqlWarn, dump: mysqlDump, restore: mysqlRestore, load: mysqlLoad},
	Redis:    {connect: redisConnect, prepare: redisFork, dump: redisDump, restore: redisRestore},
}

// policyDigests has each command that any release has put into policies. No entry is ever removed.
var policyDigests = map[string]Database{
	"fa09a3bd641c33d43520e3ae0e859782d83a0a1be7b170b9724a71465a3a3e1f": Postgres, // dump
	"550b9481966aa3272e60e856cead8085f637dc43cc65374cb497073db7f434e3": Postgres, // restore
	"658c09310ecdce1877832027892020ab924cd8ba1720033c02cf2c09cf9dcb0e": MySQL,    // dump
	"a6882796de5b89f3056231ea6a93b4ded92dafbc8b4e7c92d3c4bd951dc39e64": MySQL,    // restore
	"beed8402a0c02d0904d6ba82bdb401eeeae91d3a972ceedb27bf6a03453c625b": Redis,    // dump
	"499cbad1fd96218ea8382741284bce04093ade68725c931de1f8a27ca991a680": Redis,    // restore
}

// IsKnown reports whether this release has commands of that name.
func (d Database) IsKnown() bool { return databases[d].dump != "" }

// PolicyDump returns the dump command for a group's policy. It prints no warnings.
func (d Database) PolicyDump() []string { return d.command(databases[d].dump) }

// Restore returns the restore command for a group's policy. It keeps the target's users, and stops at an error.
func (d Database) Restore() []string { return d.command(databases[d].restore) }

// Dump returns the command that prints the data, and warns about what that lacks.
func (d Database) Dump() []string { return d.command(databases[d].prepare + databases[d].dump) }

// Load returns the command that reads a dump into a server after its first start.
func (d Database) Load(o Options) []string {
	if d == Redis { // its dump has no users, and loads whole or not at all
		return d.Restore()
	}
	options := fmt.Sprintf("keeps_users=%t\nkeeps_going=%t\n", o.KeepsUsers, o.KeepsGoing)
	restore := "restore() {\n" + databases[d].restore + "}\n"
	return d.command(options + restore + databases[d].load + load)
}

// InContainer adapts the result of Dump or Load to a container that the words have started. The port and the password
// of Redis are among those.
func (d Database) InContainer(command, words []string) []string {
	if d != Redis {
		return command
	}
	return append([]string{"sh", "-c", redisLogin + command[2], "sh"}, words...)
}

func (d Database) command(script string) []string {
	shell := "bash"
	if d == Redis {
		shell = "sh"
	}
	return []string{shell, "-c", databases[d].connect + script}
}

// Of returns the database whose Dump the command is, or whose PolicyDump or Restore in any release; otherwise "".
func Of(command []string) Database {
	for d := range databases {
		if slices.Equal(command, d.Dump()) {
			return d
		}
	}
	return policyDigests[digest(command)]
}

func digest(command []string) string {
	return fmt.Sprintf("%x", sha256.Sum256([]byte(strings.Join(command, "\x00"))))
}
