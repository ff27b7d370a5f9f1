// Package restic checks what a user says about a restic repository: its location, options and credentials. asserver and
// asctl share it, so that both accept the same. Its errors never quote the input, which may have a secret.
package restic

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// RemovalFailed starts the error of a test that a repository has passed, apart from the removal of a snapshot.
const RemovalFailed = "backups need to save and remove snapshots, and a test of that has failed"

const example = "s3:https://s3.example.com/bucket"

var (
	// backends are those that restic has built in, and that all hosts can reach.
	backends = []string{"s3", "sftp", "rest", "b2", "azure", "gs", "swift"}
	// withPassword matches an address that starts with USER:PASSWORD@.
	withPassword = regexp.MustCompile(`^(https?:)?//[^/:@]*:[^@]*@|^[^/:@]+:[^/@][^@]*@`)
	withBucket   = regexp.MustCompile(`^((https?:)?//)?[^/]*[^/:]/[^/]`)
	withScheme   = regexp.MustCompile(`^https?://[^/]`)
)

// CheckLocation returns an error unless the text names a repository outside the hosts.
func CheckLocation(location string) error {
	backend, address, _ := strings.Cut(location, ":")
	isDirectory := backend == "local" || strings.IndexAny(location, "/.~") == 0
	isInvisible := func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }
	switch {
	case isDirectory:
		return errors.New("a directory is not supported, since all hosts need the same repository: " +
			"give a bucket, such as " + example)
	case strings.ContainsFunc(location, isInvisible):
		return errors.New("must not have spaces or invisible characters")
	case !slices.Contains(backends, backend) || address == "":
		return errors.New("must be KIND:ADDRESS, such as " + example + "; the kinds are " + strings.Join(backends, ", "))
	case withPassword.MatchString(address):
		return errors.New("must not have a password: put that into the credentials, " +
			"for example as RESTIC_REST_USERNAME and RESTIC_REST_PASSWORD")
	case backend == "s3" && !withBucket.MatchString(address):
		return errors.New("must name a server and a bucket, such as " + example)
	case backend == "rest" && !withScheme.MatchString(address):
		return errors.New("must have a URL, such as rest:https://backup.example.com/as")
	}
	return nil
}
