package rpc_test

import (
	"flag"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/genproto/googleapis/rpc/code"

	"github.com/asctl/as/internal/rpc/access/accesstest"
)

// testedElsewhere are the attacks with tests of their own, in the files of the repository.
var testedElsewhere = []struct{ over, attack, response, file, test string }{
	{"gRPC", "30 wrong tokens in a minute, and another one", "`RESOURCE_EXHAUSTED`; valid tokens from there still work",
		"internal/rpc/token_test.go", "TestWrongTokensAreLimited"},
	{"gRPC", "open watch of a token that is revoked", "ended with `UNAUTHENTICATED` within a second, at every node",
		"test/cluster/tls_test.go", "TestAClusterWithCertificates"},
	{"gRPC", "token at a node that has not heard from the leader for 5 s", "`UNAVAILABLE`",
		"internal/rpc/token_test.go", "TestANodeWithoutNewsFromTheLeaderRefusesTokens"},
	{"gRPC", "token of an issuer, changed, unsigned, or signed by another key", "refused",
		"internal/rpc/oidc/oidc_test.go", "TestForgedAndForeignTokensAreRefused"},
	{"gRPC", "any method with any role that does not have it", "`PERMISSION_DENIED`",
		"internal/rpc/access_test.go", "TestEveryMethodWithEveryRole"},
	{"gRPC", "any method, to learn from the refusal whether a resource exists", "the same refusal if it does not",
		"internal/rpc/access_test.go", "TestARefusalDoesNotTellWhatExists"},
	{"gRPC", "list with a filter for hidden resources", "`OK` without them",
		"internal/rpc/access_test.go", "TestListsShowOnlyWhatTheCallerMaySee"},
	{"gRPC, HTTP", "line breaks and control characters in names, for the audit log", "refused, or one line in JSON",
		"internal/rpc/audit/log_test.go", "TestEveryChangeHasOneLineWhateverItsNamesAre"},
	{"gRPC, HTTP", "flood of denied calls, to fill the audit log", "part of the lines is left out",
		"internal/rpc/audit_test.go", "TestAFloodOfDeniedCallsDoesNotFillTheAuditLog"},
	{"gRPC, HTTP", "10 MB in a field", "`RESOURCE_EXHAUSTED`, 413 Request Entity Too Large",
		"test/cluster/badinput_test.go", "TestBadInputIsRefusedWithAReasonAndLosesNothing"},
	{"gRPC, HTTP", "floods of silent connections, unfinished requests, cancelled calls, unread responses",
		"other callers are served, in bounded memory",
		"test/cluster/flood_test.go", "TestFloodsOfUnfinishedRequestsAreBounded"},
	{"HTTP", "JSON of very many small values", "400 Bad Request, before it is decoded",
		"internal/rpc/rest/json_test.go", "TestJSONOfTooManyValuesIsRefusedFirst"},
	{"HTTP", "page of another site that sends changes through your browser", "403 Forbidden",
		"internal/rpc/rest/browser_test.go", "TestCrossSiteRequestsChangeNothing"},
	{"HTTP", "page of another site whose name resolves to the node", "403 Forbidden",
		"internal/rpc/rest/browser_test.go", "TestForeignHostsAreRefused"},
	{"all ports", "TLS 1.2, or no TLS", "connection refused", "test/cluster/tls_test.go", "TestAClusterWithCertificates"},
	{"all ports", "TLS handshake, or headers over HTTP, that never end", "connection closed within about 10 s",
		"test/cluster/tls_test.go", "TestAClusterWithCertificates"},
	{"Raft", "no certificate, that of a client or another node, an expired one, or one of another authority", "connection refused",
		"internal/cluster/peer/certificate_test.go", "TestNodesProveThemselvesWithCertificates"},
	{"Raft", "recorded handshake, or one through a host in between", "connection refused",
		"internal/cluster/peer/channel_test.go", "TestAReplayedHandshakeIsRefused"},
	{"Raft", "floods of connections", "nodes still connect",
		"internal/cluster/peer/mux_test.go", "TestFloodsLeaveRoomForNodesAndMemory"},
	{"webhooks", "target on the node's own host, in the cloud's metadata service, or at a node's port", "nothing is sent",
		"internal/providers/notify/webhook/reach_test.go", "TestARefusedTargetIsNotConnectedTo"},
	{"webhooks", "redirect to such a target", "not followed",
		"internal/providers/notify/webhook/reach_test.go", "TestARedirectToARefusedAddressIsNotFollowed"},
	{"webhooks", "receiver that hangs, or sends without end", "bounded time and memory",
		"internal/providers/notify/webhook/client_test.go", "TestOfAGigabyteNextToNothingIsRead"},
	{"manifests", "YAML aliases, which can expand to gigabytes", "refused by asctl", "cmd/asctl/script_test.go", "TestScripts"},
}

var update = flag.Bool("update", false, "write the table of attacks in ATTACKS.md")

func TestTheDocumentedAttacksAreCurrent(t *testing.T) {
	var table strings.Builder
	table.WriteString("| Over | Attack | Response |\n|---|---|---|\n")
	for _, a := range attacks {
		fmt.Fprintf(&table, "| gRPC | %s | `%s` |\n", a.name, code.Code(a.want))
	}
	for _, a := range restAttacks {
		fmt.Fprintf(&table, "| HTTP | %s: `%s %s` | %d %s |\n", a.name, a.method, a.path, a.want, http.StatusText(a.want))
	}
	for _, a := range testedElsewhere {
		fmt.Fprintf(&table, "| %s | %s | %s |\n", a.over, a.attack, a.response)
		text, err := os.ReadFile(filepath.Join("..", "..", a.file))
		if err != nil || !strings.Contains(string(text), "\nfunc "+a.test+"(") {
			t.Errorf("%s: there is no %s in %s: %v", a.attack, a.test, a.file, err)
		}
	}
	accesstest.CheckTable(t, "ATTACKS.md", "go test ./internal/rpc -run Documented -update", table.String(), *update)
}
