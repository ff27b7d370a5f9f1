package config

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestTheRepositoryIsCheckedWithItsFiles(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{"password": "planted\r\n", "keys": "A=planted\nB=c\n", "empty": "\n"} {
		os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600)
	}
	const bucket = "repository: 's3:s3.example.com/b', "
	const least = bucket + "password: {file: DIR/password}, "
	for keys, want := range map[string]string{
		least:                                   "<nil>",
		least + "credentials: {file: DIR/keys}": "<nil>",
		least + "credentials: {file: DIR/password}": "password: line 1: must be NAME=VALUE",
		least + "credentials: {file: DIR/absent}":   "backup-credentials: open ",
		least + "restic-image: ''":                  "must name an image, such as restic/restic:",
		bucket:                                      "backup-password: required",
		bucket + "password: planted":                "backup.password: must be {file: PATH}",
		bucket + "password: {file: DIR/empty}":      "must have the password",
		bucket + "password: {file: DIR/keys}":       "as one line",
		"password: {file: DIR/password}":            "backup-repository: required",
		"repository: /srv/backups":                  "backup-repository: a directory is not supported",

		least + "options: 's3.bucket-lookup=dns, s3.region=a'": "<nil>",
		least + "options: planted":                             "backup-options: option 1 must be",
		least + "options: b2.connections=1":                    "another kind of repository",
		least + "options: s3.retries=9":                        "remove s3.retries",
		least + "options: 's3.region=a,s3.region=b'":           "option 2 has the name",
		least + "outage-timeout: 1h":                           "must be from 0s to 8m",
	} {
		_, err := load(t, node+"backup: {"+strings.ReplaceAll(keys, "DIR", dir)+"}\n")
		if got := fmt.Sprint(err); !strings.Contains(got, want) || strings.Contains(got, "planted") {
			t.Errorf("%s: %v, want %q", keys, err, want)
		}
	}
}
