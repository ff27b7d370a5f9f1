package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/trust/pki"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func doctorVerb() verb {
	group, all := "", false
	optional := nameTo(resource.Groups, &group)
	optional.optional = true
	return verb{
		name: "doctor", short: "List what is late or wrong, why, what happens next, and what to do",
		long: "The findings are those of the namespace, or of one group. The worst come first.\n" +
			"Exit codes: 0 no finding has the severity ERROR, 1 at least one has it and needs a person.",
		examples: []string{"doctor", "doctor web", "doctor --all-namespaces"},
		args:     []argument{optional}, stale: true,
		setup: func(c *call) {
			c.command.Flags().BoolVarP(&all, "all-namespaces", "A", false, "list the findings of all namespaces")
		},
		check: func(c *call) error { return c.selectAllNamespaces(all, group) },
		run: func(ctx context.Context, c *call) error {
			query := resource.Query{Parent: c.Namespace(), Consistency: c.consistency()}
			where := "namespace " + c.Flags.Namespace
			if all {
				where = "any namespace"
			}
			if group != "" {
				query.Parent, query.Group = resource.NamespaceName(resource.NamespaceIn(group)), output.Last(group)
				where = "group " + query.Group
			}
			conn, err := c.Connect()
			if err != nil {
				return err
			}
			response, items, err := resource.Findings.List(ctx, conn, query, 0)
			if client.Reason(err) == "NO_LEADER" {
				// The findings of one node have the reason why there is no leader.
				query.Consistency = pb.Consistency_STALE
				response, items, err = resource.Findings.List(ctx, conn, query, 0)
			}
			if err != nil {
				return err
			}
			if group == "" {
				items = addOwnCertificates(c, response.(*pb.ListFindingsResponse))
			}
			if err := showFindings(c, response, items, where); err != nil {
				return err
			}
			if group == "" {
				c.noteUnexamined(ctx, conn, query.Consistency)
			}
			if slices.ContainsFunc(items, func(m proto.Message) bool { return m.(*pb.Finding).Severity == pb.Finding_ERROR }) {
				return app.Exit{Code: app.ExitError}
			}
			return nil
		},
	}
}

// addOwnCertificates adds the caller's expiring certificates to the list, and returns its items.
func addOwnCertificates(c *call, list *pb.ListFindingsResponse) []proto.Message {
	for _, text := range pki.ExpiringIn(c.Now(), c.TLSFiles().Certificate, c.TLSFiles().Authority) {
		list.Findings = append(list.Findings, &pb.Finding{
			Kind: "CERTIFICATE_EXPIRING", Severity: pb.Finding_WARNING, Resource: "cluster", Problem: "Your " + text + ".",
			Next: `Then you cannot connect with it. "asctl tls issue client" issues a client certificate; ` +
				`if "asctl cluster up" built the cluster, run that again.`,
		})
		list.TotalSize = new(int32(len(list.Findings)))
	}
	slices.SortStableFunc(list.Findings, func(a, b *pb.Finding) int { return int(b.Severity - a.Severity) })
	return resource.ItemsIn(list)
}

func showFindings(c *call, response proto.Message, items []proto.Message, where string) error {
	if c.AsDocument() {
		return c.Printer().List(response, items, nil)
	}
	var b strings.Builder
	for n, m := range items {
		f := m.(*pb.Finding)
		if c.Flags.Format == output.Name {
			fmt.Fprintln(&b, f.Resource)
			continue
		}
		if n > 0 {
			b.WriteString("\n")
		}
		writeFinding(&b, f, c.Now(), c.Style(), c.Flags.Namespace == resource.AllNamespaces)
	}
	// Scripts look for this line, and an upgrade alone brings the notice about open ports.
	hasProblem := slices.ContainsFunc(items, func(m proto.Message) bool { return m.(*pb.Finding).Kind != "PORTS_NOT_PRIVATE" })
	if !hasProblem && c.Flags.Format != output.Name {
		if len(items) > 0 {
			b.WriteString("\n")
		}
		fmt.Fprintf(&b, "nothing is late or wrong in %s\n", where)
	}
	_, err := io.WriteString(c.Out, output.EscapeInvisible(b.String()))
	return err
}

func writeFinding(b *strings.Builder, f *pb.Finding, now time.Time, style output.Style, withNamespace bool) {
	severity := fmt.Sprintf("%-7s", f.Severity)
	fmt.Fprintf(b, "%s  %s  %s", strings.Replace(severity, f.Severity.String(), style.State(f.Severity.String()), 1),
		resource.NounAndName(f.Resource), f.Kind)
	if withNamespace && strings.HasPrefix(f.Resource, "namespaces/") {
		fmt.Fprintf(b, "  in namespace %s", resource.NamespaceIn(f.Resource))
	}
	if f.Since != nil {
		fmt.Fprintf(b, "  since %s", output.Age(f.Since, now))
	}
	if f.Deadline != nil {
		if left := output.Until(f.Deadline, now); left != "" {
			fmt.Fprintf(b, "  due in %s", left)
		} else {
			fmt.Fprintf(b, "  late by %s", output.Age(f.Deadline, now))
		}
	}
	b.WriteString("\n")
	for _, line := range [][2]string{{"what", f.Problem}, {"why", f.Cause}, {"next", f.Next}, {"fix", f.Advice}, {"do", f.Command}} {
		if line[1] != "" {
			fmt.Fprintf(b, "  %-5s %s\n", line[0]+":", line[1])
		}
	}
}

// selectAllNamespaces applies --all-namespaces of a verb with an optional group.
func (c *call) selectAllNamespaces(all bool, group string) error {
	if all && group != "" {
		return errors.New("--all-namespaces is not possible with a GROUP; name its namespace with -n")
	}
	if all {
		c.Flags.Namespace, c.Flags.NamespaceGiven = resource.AllNamespaces, false
	}
	return nil
}
