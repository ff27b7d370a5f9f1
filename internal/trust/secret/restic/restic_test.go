package restic

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestCredentialsAreReadAsPeopleWriteThem(t *testing.T) {
	want := []string{"KEY=a", `SECRET=b/+#$c\n==`}
	for _, text := range []string{
		"KEY=a\nSECRET=b/+#$c\\n==",
		"\ufeffKEY=a\r\n\r\nSECRET=b/+#$c\\n==\r\n",
		"KEY=a\rSECRET=b/+#$c\\n==\r",
		"#!/bin/sh\n  # caf\xe9\nexport KEY=\"a\" # the \"id\"\nexport\tSECRET='b/+#$c\\n=='\n",
		"  KEY = a\t# the id\nSECRET= b/+#$c\\n== \n",
	} {
		if got, err := ParseCredentials(text); !slices.Equal(got, want) {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
	if got, err := ParseCredentials("A=' b # \"c\"'\nB= # none"); !slices.Equal(got, []string{`A= b # "c"`, "B="}) {
		t.Errorf("%q, %v", got, err)
	}
}

func TestWrongCredentialsAreExplainedWithoutTheirText(t *testing.T) {
	for text, want := range map[string]string{
		"# planted\n":                     "has no variable",
		"A=b\r\nplanted":                  "line 2: must be NAME=VALUE",
		"KEY: planted":                    "line 1: must be NAME=VALUE",
		"planted==":                       "in capitals",
		"A=planted\n\nA=b":                "line 3: sets the same variable as line 1",
		"A=\"planted\nb\"":                "on one line",
		"A='planted'b":                    "on one line",
		"A=“planted”":                     "between two",
		"A=planted\u200b":                 "invisible",
		"A=planted\xe9":                   "not UTF-8",
		"\xff\xfeA\x00=\x00":              "UTF-16",
		"export RESTIC_PASSWORD=planted":  "remove RESTIC_PASSWORD:",
		"RESTIC_REPOSITORY_FILE=/planted": "remove RESTIC_REPOSITORY_FILE:",
	} {
		_, err := ParseCredentials(text)
		if got := fmt.Sprint(err); !strings.Contains(got, want) || strings.Contains(got, "planted") {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}

func TestALocationIsRemoteAndHasNoPassword(t *testing.T) {
	for want, locations := range map[string][]string{
		"<nil>": {
			"s3:https://s3.example.com/b", "s3:s3.example.com/b/prefix", "s3:http://[::1]:9000/b", "s3://s3.example.com/b",
			"sftp:as@example.com:/srv/as", "sftp://as@example.com:2222//srv", "rest:http://example.com:8000", "b2:b:as",
		},
		"a directory":  {"/srv/as", "./as", "~/as", "local:/srv/as"},
		"KIND:ADDRESS": {"", "bucket", "https://s3.example.com/b", "s3:", "rclone:a:b"},
		"spaces":       {"s3:example.com/b\n", "s3: example.com/b"},
		"a password":   {"rest:https://as:planted@example.com/", "s3:https://a:planted/b@example.com/b", "s3:a:planted@example.com/b"},
		"and a bucket": {"s3://bucket", "s3:bucket", "s3:https://s3.example.com", "s3:https://s3.example.com/"},
		"a URL":        {"rest:example.com"},
	} {
		for _, location := range locations {
			if got := fmt.Sprint(CheckLocation(location)); !strings.Contains(got, want) || strings.Contains(got, "planted") {
				t.Errorf("%q: %s, want %q", location, got, want)
			}
		}
	}
}
