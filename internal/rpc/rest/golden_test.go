package rest_test

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/asctl/as/internal/rpc/rest"
	"github.com/asctl/as/internal/rpc/rpctest"
)

var update = flag.Bool("update", false, "rewrite the golden files with the responses")

// TestRESTAnswersAsRecorded plays the scripts of testdata: requests with the
// responses that they get. Lines that begin with # are comments. Each script has a
// cluster of its own. Together they reach every path of the API.
func TestRESTAnswersAsRecorded(t *testing.T) {
	reached := map[string]bool{ // streams: see TestRESTWatchStreamsLines, TestAnyNodeStreamsTheLogOfAnInstance, TestRESTSnapshotIsTheFile, TestRESTTailsTheAuditLog
		"GET /v1/cluster/snapshot":                              true,
		"GET /v1/events:watch":                                  true,
		"GET /v1/{name=namespaces/*/groups/*/instances/*}:logs": true,
		"GET /v1/audit:tail":                                    true,
		"GET /v1/cluster/diagnostics":                           true, // never the same twice
		"POST /v1/{parent=hosts/*}":                             true, // these three: see TestHostsAreAddedOverREST
		"DELETE /v1/{name=hosts/*/*}":                           true,
		"POST /v1/hosts:ensureSshKey":                           true,
		"POST /v1/cluster:confirmRestore":                       true, // refused: nothing was restored
		"POST /v1/cluster:removeMachine":                        true, // refused: each machine has an instance
		// See TestJobsOverREST and TestAVolumeHoldsOnlyAnExclusiveGroup.
		"POST /v1/{parent=namespaces/*/groups/*}/jobs":        true,
		"GET /v1/{parent=namespaces/*/groups/*}/jobs":         true,
		"GET /v1/{name=namespaces/*/groups/*/jobs/*}":         true,
		"GET /v1/{name=namespaces/*/groups/*/jobs/*}:logs":    true,
		"POST /v1/{name=namespaces/*/groups/*/jobs/*}:cancel": true,
		"POST /v1/{name=namespaces/*/groups/*}:releaseVolume": true,
		// It needs engines: see TestVolumesAreListedOverREST.
		"GET /v1/{parent=namespaces/*}/volumes": true,
		// They need a repository: see TestBackupsOverREST.
		"GET /v1/{parent=namespaces/*}/backupStatus":       true,
		"GET /v1/{parent=namespaces/*}/backups":            true,
		"POST /v1/{name=namespaces/*/volumes/*}:backUp":    true,
		"POST /v1/{parent=namespaces/*}/volumes:restore":   true,
		"POST /v1/{name=namespaces/*/volumes/*}:tryBackup": true,
		"POST /v1/{parent=namespaces/*}/backups:reclaim":   true,
		"POST /v1/cluster/backupRepository:test":           true,
		// They need engines: see TestVolumesAreChangedOverREST.
		"POST /v1/{name=namespaces/*/volumes/*}:move":       true,
		"POST /v1/{name=namespaces/*/volumes/*}:cancelMove": true,
		"DELETE /v1/{name=namespaces/*/volumes/*}":          true,
		// See TestAMarkHoldsAtEachNode.
		"POST /v1/{name=namespaces/*}:markProject": true,
		// Their ids are random: see TestRESTHasTokens.
		"POST /v1/tokens":                true,
		"POST /v1/tokens:bootstrap":      true,
		"GET /v1/{name=tokens/*}":        true,
		"DELETE /v1/{name=tokens/*}":     true,
		"POST /v1/{name=hosts/*/*}:lose": true, // refused: the script's host responds
		// See TestACertificateIsStoredWithoutItsKey.
		"PUT /v1/{name=certificates/*}":    true,
		"GET /v1/certificates":             true,
		"DELETE /v1/{name=certificates/*}": true,
		// See TestCostsOverREST.
		"GET /v1/{parent=namespaces/*}/costs:query": true,
		// See TestMetricSourcesOverREST.
		"POST /v1/{parent=namespaces/*}/metricSources":                true,
		"GET /v1/{parent=namespaces/*}/metricSources":                 true,
		"GET /v1/{name=namespaces/*/metricSources/*}":                 true,
		"PATCH /v1/{metric_source.name=namespaces/*/metricSources/*}": true,
		"DELETE /v1/{name=namespaces/*/metricSources/*}":              true,
		"POST /v1/{name=namespaces/*/metricSources/*}:test":           true,
		// See TestBusyChecksOverREST.
		"POST /v1/{parent=namespaces/*/groups/*}/instances:checkBusy": true,
		// They need a push: see TestImagesOverREST.
		"GET /v1/{name=namespaces/*/images/*}":    true,
		"GET /v1/{parent=namespaces/*}/images":    true,
		"DELETE /v1/{name=namespaces/*/images/*}": true,
		// They need a master key: see TestSecretsAreRefusedWithAReason.
		"PUT /v1/{name=namespaces/*/secrets/*}":    true,
		"GET /v1/{name=namespaces/*/secrets/*}":    true,
		"GET /v1/{parent=namespaces/*}/secrets":    true,
		"DELETE /v1/{name=namespaces/*/secrets/*}": true,
		// The script has a refusal, since a forecast is 576 slots: see TestAForecastComparesTheLastDayWithTheDaysBefore.
		"GET /v1/{name=namespaces/*/groups/*/rules/*}:forecast": true,
	}
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			script, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			played := play(t, rpctest.Start(t, 2), string(script), reached)
			if *update {
				if err := os.WriteFile(file, []byte(played), 0o644); err != nil {
					t.Fatal(err)
				}
			} else if played != string(script) {
				t.Errorf("%s has changed (run with -update to accept):\n%s", file, firstDifference(string(script), played))
			}
		})
	}
	for path := range rest.QueryParameters() {
		if !reached[path] {
			t.Errorf("no script reaches %s", path)
		}
	}
}

// play makes the requests of a script and writes it anew with the responses.
func play(t *testing.T, c *rpctest.Cluster, script string, reached map[string]bool) string {
	var out strings.Builder
	for _, block := range strings.Split(strings.TrimSpace(script), "\n\n") {
		lines := strings.Split(block, "\n")
		var body []string
		var request string
		for _, line := range lines {
			switch {
			case strings.HasPrefix(line, "< "):
				goto answer
			case strings.HasPrefix(line, "#"):
				fmt.Fprintln(&out, line)
			case request == "":
				request = line
				fmt.Fprintln(&out, line)
			default:
				body = append(body, line)
				fmt.Fprintln(&out, line)
			}
		}
	answer:
		if request == "serve" { // what the scheduler would do meanwhile
			c.ServeAll()
			fmt.Fprintln(&out)
			continue
		}
		if request == "drive" { // the same, step by step
			c.Drive()
			fmt.Fprintln(&out)
			continue
		}
		if request == "decide" {
			c.Decide()
			fmt.Fprintln(&out)
			continue
		}
		if request == "add hosts" {
			c.AddHosts()
			fmt.Fprintln(&out)
			continue
		}
		if request == "give up" { // what targets did not take is dead
			c.GiveUp()
			fmt.Fprintln(&out)
			continue
		}
		method, path, _ := strings.Cut(request, " ")
		r := httptest.NewRequest(method, path, strings.NewReader(strings.Join(body, "\n")))
		r.Host = rpctest.OwnHost
		w := httptest.NewRecorder()
		c.Nodes[0].HTTP.ServeHTTP(w, r)
		fmt.Fprintf(&out, "< %d\n%s\n\n", w.Code, pretty(t, w.Body.Bytes()))
		if w.Code == http.StatusOK {
			noteReached(reached, method, r.URL.Path)
		}
	}
	return strings.TrimSpace(out.String()) + "\n"
}

func pretty(t *testing.T, body []byte) string {
	t.Helper()
	var compact, indented bytes.Buffer
	if err := json.Compact(&compact, body); err != nil {
		t.Errorf("%v in %q", err, body)
	}
	_ = json.Indent(&indented, compact.Bytes(), "", "  ")
	return indented.String()
}

// noteReached marks the pattern that a path belongs to.
func noteReached(reached map[string]bool, method, path string) {
	for key := range rest.QueryParameters() {
		m, pattern, _ := strings.Cut(key, " ")
		pattern = regexp.MustCompile(`\{[^=]+=([^}]+)\}`).ReplaceAllString(pattern, "$1")
		pattern = strings.ReplaceAll(pattern, "*", `[^/:]+`)
		if m == method && regexp.MustCompile("^"+pattern+"$").MatchString(path) {
			reached[key] = true
		}
	}
}

func firstDifference(want, got string) string {
	w, g := strings.Split(want, "\n"), strings.Split(got, "\n")
	for i := range min(len(w), len(g)) {
		if w[i] != g[i] {
			return fmt.Sprintf("line %d: %q, was %q", i+1, g[i], w[i])
		}
	}
	return fmt.Sprintf("%d lines, were %d", len(g), len(w))
}
