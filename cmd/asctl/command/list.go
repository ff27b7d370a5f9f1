package command

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
)

func listVerb(k *resource.Kind) verb {
	short, example := "List "+k.Plural(), k.Noun+" list"
	if k.Parent != nil {
		short, example = "List the "+k.Plural()+" of "+k.Parent.Singular(), example+" "+k.Parent.Example.Name
	}
	if listsAllGroups(k) {
		short += ", or of all groups"
	}
	v := listAs("list", k, short, example)
	v.aliases = []string{"ls"}
	switch k {
	case resource.Groups:
		v.long = groupListHelp
	case resource.Instances:
		v.long = instanceListHelp
	}
	return v
}

// listAs returns a verb that lists resources of a kind.
func listAs(verbName string, k *resource.Kind, short, example string) verb {
	var o listOptions
	v := verb{name: verbName, short: short, examples: []string{example}, stale: true, watches: true}
	if k.Parent != nil {
		v.args = []argument{nameTo(k.Parent, &o.query.Parent)}
		v.args[0].optional = listsAllGroups(k)
	}
	v.setup = func(c *call) { o.addFlags(c, k) }
	v.check = func(c *call) error { return o.completeQuery(c, k) }
	v.run = func(ctx context.Context, c *call) error { return showList(ctx, c, k, o.query, o.limit) }
	return v
}

// listOptions has the argument and the flags of a list.
type listOptions struct {
	query                       resource.Query
	limit                       int
	status, host, configuration string
	all                         bool // namespaces
	selector                    []string
}

func (o *listOptions) addFlags(c *call, k *resource.Kind) {
	flags := c.command.Flags()
	flags.StringVar(&o.query.Filter, "filter", "",
		"`expression` that selects resources, such as 'state = IN_SERVICE' (AIP-160)")
	flags.StringVar(&o.query.OrderBy, "order-by", "", "`fields` to sort by, such as 'create_time desc'")
	flags.IntVar(&o.limit, "limit", k.ListLimit, "largest number of resources to list; 0: all")
	if k.Message.ProtoReflect().Descriptor().Fields().ByName("labels") != nil {
		flags.StringSliceVarP(&o.selector, "selector", "l", nil, "list only those with these `labels`: KEY=VALUE, KEY!=VALUE or KEY")
	}
	isOfNamespace := k.Parent == nil && !k.OfCluster && k.Can("Get")
	if isOfNamespace || listsAllGroups(k) || k == resource.Volumes {
		flags.BoolVarP(&o.all, "all-namespaces", "A", false, "list the "+k.Plural()+" of all namespaces")
	}
	switch k {
	case resource.Instances:
		flags.BoolVar(&o.query.IncludeFinal, "all", false, "include instances that are gone")
		flags.StringVar(&o.host, "host", "", "list only instances on this `host`, by its id")
		flags.Bool("check-busy", false, "run the group's busy check in its instances first; needs the role editor")
	case resource.Hosts:
		flags.BoolVar(&o.query.MeasureUsage, "usage", false,
			"measure the CPU, memory and disk in use on Docker hosts, which takes a second (default: true for a table)")
	case resource.Offerings:
		flags.StringVar(&o.configuration, "configuration", "", "`configuration` of the instances; required")
	case resource.Activities:
		flags.StringVar(&o.status, "status", "", "list only activities with this `status`, such as IN_PROGRESS")
		flags.String("since", "", "leave out activities that started before this `time`, such as 7d (ago) or 2026-01-31T18:00:00Z")
		flags.String("until", "", "leave out activities that started after this `time`")
	}
}

// completeQuery checks the flags, and adds what they select to the query.
func (o *listOptions) completeQuery(c *call, k *resource.Kind) error {
	if err := c.selectAllNamespaces(o.all, o.query.Parent); err != nil {
		return err
	}
	if k.Parent == nil {
		o.query.Parent = c.ParentOf(k)
	}
	if k == resource.Offerings {
		if err := selectConfiguration(c, &o.query, o.configuration); err != nil {
			return err
		}
	}
	o.query.Consistency = c.consistency()
	o.query.MeasureUsage = o.query.MeasureUsage || measuresByDefault(c, k)
	if k == resource.AccessKeys {
		o.query.Filter = andFilter(o.query.Filter, "access_key = true")
	}
	if o.status != "" {
		o.query.Filter = andFilter(o.query.Filter, "status = "+o.status)
	}
	if err := c.selectStartTimes(&o.query); err != nil {
		return err
	}
	if o.host != "" {
		o.query.Filter = andFilter(o.query.Filter, fmt.Sprintf("host = %q", o.host))
	}
	for _, term := range o.selector {
		o.query.Filter = andFilter(o.query.Filter, labelFilter(term))
	}
	if k.Parent != nil && o.query.Parent == "" && (c.Flags.Watch || o.query.OrderBy != "") {
		return errors.New("--watch and --order-by need a GROUP")
	}
	if o.limit < 0 {
		return fmt.Errorf("--limit must not be negative, got %d", o.limit)
	}
	return nil
}

// measuresByDefault reports whether the list is a table of hosts that is printed once, and --usage is not given.
func measuresByDefault(c *call, k *resource.Kind) bool {
	isTable := !c.AsDocument() && c.Printer().Format != output.Name
	return k == resource.Hosts && isTable && !c.Flags.Watch && !c.command.Flags().Changed("usage")
}

// selectConfiguration makes the value of --configuration the parent of the list.
func selectConfiguration(c *call, query *resource.Query, configuration string) error {
	if configuration == "" {
		return errors.New("--configuration is required")
	}
	name, err := c.FullName(resource.Configurations, configuration)
	if err != nil {
		return fmt.Errorf("--configuration: %w", err)
	}
	query.Parent = name
	return nil
}

// listsAllGroups reports whether the kind can be listed without a group. Activities cannot: their order is by time.
func listsAllGroups(k *resource.Kind) bool {
	return k.Parent == resource.Groups && k != resource.Activities && k.Can("Get")
}

// labelFilter returns the filter for a term of --selector.
func labelFilter(term string) string {
	key, value, compares := strings.Cut(term, "=")
	key, negated := strings.CutSuffix(key, "!")
	filter := fmt.Sprintf("labels.%q = %q", strings.TrimSpace(key), strings.TrimSpace(strings.TrimPrefix(value, "=")))
	switch {
	case !compares:
		return fmt.Sprintf("labels:%q", strings.TrimSpace(term))
	case negated:
		return "NOT " + filter
	}
	return filter
}

func andFilter(filter, more string) string {
	if filter == "" {
		return more
	}
	return "(" + filter + ") AND " + more
}

func showList(ctx context.Context, c *call, k *resource.Kind, query resource.Query, limit int) error {
	conn, err := c.Connect()
	if err != nil {
		return err
	}
	if asks, _ := c.command.Flags().GetBool("check-busy"); asks {
		if err := c.checkBusy(ctx, query); err != nil {
			return err
		}
	}
	if c.Flags.Watch {
		return c.Watch(ctx, query.Parent, k, func(ctx context.Context) ([]proto.Message, error) {
			_, items, err := k.List(ctx, conn, query, limit)
			return items, err
		})
	}
	list := k.List
	if k.Parent != nil && query.Parent == "" {
		list, query.Parent = k.ListInGroups, c.Namespace()
	}
	response, items, err := list(ctx, conn, query, limit)
	if err != nil {
		return err
	}
	columns := k.Columns
	if query.Parent == resource.NamespaceName(resource.AllNamespaces) && k != resource.Volumes { // they have no namespace
		columns = append([]output.Column{resource.NamespaceColumn}, columns...)
	}
	if err := c.printList(ctx, conn, k, response, items, columns); err != nil {
		return err
	}
	if k == resource.Groups {
		c.noteGroupsDown(ctx, conn, query, items)
	}
	for _, warning := range resource.UnreachableHosts(response) {
		c.Note("%s", warning)
	}
	switch total := resource.TotalSize(response); {
	case len(items) == 0:
		c.tellPerson([]string{"none"})
		followsGroups := k == resource.Groups || k == resource.Configurations || listsAllGroups(k)
		if followsGroups && query.Parent == c.Namespace() && query.Filter == "" {
			c.noteElsewhere(ctx, conn, resource.Groups, query.Consistency)
		}
	case c.command.Flags().Changed("limit") || !resource.IsCutOff(response):
	case total > 0:
		c.Note("%d of %d; --limit 0 shows all", len(items), total)
	default:
		c.Note("the first %d; --limit 0 shows all", len(items))
	}
	return nil
}

// printList prints a list, with the overviews of groups and the images of instances. It tells a person, but no script,
// what a table lacks.
func (c *call) printList(
	ctx context.Context, conn *client.Cluster, k *resource.Kind,
	response proto.Message, items []proto.Message, columns []output.Column,
) error {
	p := c.Printer()
	if c.AsDocument() || p.Format == output.Name {
		return p.List(response, items, columns)
	}
	var notes []string
	switch k {
	case resource.Groups:
		var more []output.Column
		more, notes = c.overviewColumns(ctx, conn, items)
		columns = slices.Concat(columns, more)
	case resource.Instances:
		var images resource.Images
		images, notes = c.readImages(ctx, items)
		columns = append(slices.Clone(columns), images.InstanceColumn())
	}
	if err := p.List(response, items, columns); err != nil {
		return err
	}
	_, omitted := output.Fit(items, columns, p.Style.Width, p.Now)
	if len(omitted) > 0 && p.Format != output.Wide {
		notes = append(notes, "a wider terminal or -o wide also shows "+strings.Join(omitted, ", "))
	}
	c.tellPerson(notes)
	return nil
}

// tellPerson writes notes if standard error is a terminal.
func (c *call) tellPerson(notes []string) {
	if !c.ErrTerminal {
		return
	}
	for _, note := range notes {
		c.Note("%s", note)
	}
}

func configurationVerbs() []verb {
	configuration, limit := "", 0
	return []verb{{
		name: "versions", short: "List the versions of a configuration, the newest first",
		examples: []string{"configuration versions web"},
		args:     []argument{nameTo(resource.Configurations, &configuration)},
		setup: func(c *call) {
			c.command.Flags().IntVar(&limit, "limit", 0, "largest number of versions to list; 0: all")
		},
		run: func(ctx context.Context, c *call) error {
			if limit < 0 {
				return app.Usagef("--limit must not be negative, got %d", limit)
			}
			return showList(ctx, c, resource.ConfigurationVersions, resource.Query{Parent: configuration}, limit)
		},
	}}
}
