package command

import (
	"fmt"
	"io"
	"net"
	"slices"
	"strings"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// showTokenVariables writes all that asctl needs to use a new token on another computer. Each value is on one line, so
// that a shell can read the output, and a person can copy the values into any CI system.
func showTokenVariables(c *call, t *pb.Token) error {
	files := c.TLSFiles()
	var authority string
	if files.Authority != "" {
		var err error
		authority, err = files.AuthorityLine()
		if err != nil { // the token exists by now, and must not be lost
			c.Note("warning: set AS_CACERT yourself: %v", err)
		}
	}
	var lines strings.Builder
	for _, v := range []struct{ name, value string }{
		{"AS_ADDR", strings.Join(c.Flags.Addresses, ",")},
		{"AS_CACERT", authority},
		{"AS_TLS_SERVER_NAME", files.ServerName},
		{"AS_NAMESPACE", soleNamespace(t.Grants)},
		{"AS_TOKEN", t.Token},
	} {
		if v.value != "" {
			fmt.Fprintf(&lines, "export %s='%s'\n", v.name, strings.ReplaceAll(v.value, "'", `'\''`))
		}
	}
	if slices.ContainsFunc(c.Flags.Addresses, isOnThisComputer) {
		c.Note("warning: AS_ADDR has an address that works only on this computer: replace it with the nodes' addresses")
	}
	c.Note("keep this token: it is not shown again")
	_, err := io.WriteString(c.Out, lines.String())
	return err
}

// soleNamespace returns the namespace that all grants are for, or "".
func soleNamespace(grants []*pb.Grant) string {
	var namespace string
	for _, g := range grants {
		isAnother := namespace != "" && g.Namespace != namespace
		if g.Namespace == "*" || isAnother {
			return ""
		}
		namespace = g.Namespace
	}
	return namespace
}

func isOnThisComputer(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}
