package command

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"uuid"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// targetChange creates or updates a notification target. It adds what the API leaves to its clients: the URL of a target
// with findings or a heartbeat goes into a secret, and a target with findings hears of all that its creator may see.
type targetChange struct {
	*call
	name   string // full
	target *pb.NotificationTarget
	// newSecret is the id of the secret that was created for the URL, if one was.
	newSecret string
}

func newTargetChange(c *call, name string) *targetChange {
	return &targetChange{call: c, name: name, target: c.request.(*pb.NotificationTarget)}
}

func (t *targetChange) create(ctx context.Context) (proto.Message, error) {
	conn, err := t.Connect()
	if err != nil {
		return nil, err
	}
	if t.target.Findings != 0 {
		if err := t.chooseNamespaces(ctx); err != nil {
			return nil, err
		}
	}
	w := t.target.GetWebhook()
	if isAlerting(t.target) && w.GetUrl() != "" && w.GetUrlSecret() == "" {
		existing, err := t.current(ctx)
		switch {
		case client.Reason(err) == "NOT_FOUND":
			err = t.hideURL(ctx, w)
		case existing.GetWebhook().GetUrlSecret() != "": // the request is refused, or is a repeated one
			w.Url = ""
			w.UrlSecret = existing.GetWebhook().GetUrlSecret()
		}
		if err != nil {
			return nil, err
		}
	}
	m, err := resource.NotificationTargets.Create(ctx, conn, t.name, t.target)
	t.finish(ctx, m, err)
	if err != nil {
		return nil, err
	}
	if !resource.ChecksSignature(t.target) && !t.Flags.FormatGiven {
		m.(*pb.NotificationTarget).GetWebhook().Secret = ""
	}
	if sender := t.target.GetMail().GetFrom(); sender != "" && !t.command.Flags().Changed("from") {
		t.Note("mail is sent from %s; --from chooses another address", sender)
	}
	if isAlerting(t.target) && !t.Flags.DryRun {
		t.Note("try it with: %s", resource.CommandOn(t.name, "notification test"))
	}
	return m, nil
}

func (u *update) runOnTarget(ctx context.Context, c *call) (proto.Message, string, error) {
	return newTargetChange(c, u.name).update(ctx, u)
}

func (t *targetChange) update(ctx context.Context, u *update) (proto.Message, string, error) {
	var err error
	if u.paths, err = readTargetURL(t.call, u.paths); err != nil {
		return nil, "", app.Usage(err)
	}
	names := func(path string) bool { return slices.Contains(u.paths, path) }
	add := func(paths ...string) {
		u.paths = append(u.paths, slices.DeleteFunc(paths, names)...)
	}
	if names("findings") && t.target.Findings == 0 {
		add("all_namespaces")
	}
	if t.target.GetWebhook().GetUrlSecret() != "" {
		add(pathURL)
	}
	url := t.target.GetWebhook().GetUrl()
	if url == "" && !isAlerting(t.target) {
		return u.run(ctx, t.call)
	}
	was, err := t.current(ctx)
	if err != nil {
		return nil, "", err
	}
	if t.target.Findings != 0 && was.Findings == 0 {
		if err := t.chooseNamespaces(ctx); err != nil {
			return nil, "", err
		}
		add("all_namespaces")
	}
	url = cmp.Or(url, was.GetWebhook().GetUrl())
	isPassword := isAlerting(t.target) || isAlerting(was) || was.GetWebhook().GetUrlSecret() != ""
	if url == "" || !isPassword || names(pathURLSecret) || was.GetWebhook() == nil || t.target.GetMail() != nil {
		return u.run(ctx, t.call)
	}
	if id := was.GetWebhook().GetUrlSecret(); t.isOwnSecret(ctx, id) {
		return t.replaceURL(ctx, u, id, url)
	}
	w := cmp.Or(t.target.GetWebhook(), &pb.Webhook{})
	w.Url = url
	t.target.Kind = &pb.NotificationTarget_Webhook{Webhook: w}
	add(pathURL, pathURLSecret)
	if err := t.hideURL(ctx, w); err != nil {
		return nil, "", err
	}
	m, what, err := u.run(ctx, t.call)
	t.finish(ctx, m, err)
	return m, what, err
}

// replaceURL gives the target's secret a new value. It does so last, so that a refused update changes nothing.
func (t *targetChange) replaceURL(ctx context.Context, u *update, id, url string) (proto.Message, string, error) {
	if err := autoscaling.ValidateWebhookURL("--url", url); err != nil {
		return nil, "", app.Usage(err)
	}
	t.target.GetWebhook().Url = ""
	if _, _, err := u.run(ctx, t.call); err != nil {
		return nil, "", err
	}
	if err := t.setSecret(ctx, id, url); err != nil {
		return nil, "", err
	}
	m, err := t.current(ctx)
	return m, "updated", err
}

func isAlerting(t *pb.NotificationTarget) bool { return t.Findings != 0 || t.Heartbeat != nil }

func (t *targetChange) current(ctx context.Context) (*pb.NotificationTarget, error) {
	m, err := t.Call(ctx, "GetNotificationTarget", &pb.GetNotificationTargetRequest{Name: t.name})
	found, _ := m.(*pb.NotificationTarget)
	return found, err
}

// chooseNamespaces sets all_namespaces if the caller may, unless the flag decides.
func (t *targetChange) chooseNamespaces(ctx context.Context) error {
	if t.command.Flags().Changed("all-namespaces") {
		return nil
	}
	m, err := t.Call(ctx, "WhoAmI", &pb.WhoAmIRequest{})
	if err != nil {
		return err
	}
	caller := m.(*pb.Caller)
	administersAll := func(g *pb.Grant) bool { return g.Role == "admin" && g.Namespace == "*" && len(g.Groups) == 0 }
	t.target.AllNamespaces = !caller.AccessControl || slices.ContainsFunc(caller.Grants, administersAll)
	if !t.target.AllNamespaces {
		t.Note("the target hears only of namespace %s: nodes, hosts and certificates need admin@*", resource.NamespaceIn(t.name))
	}
	return nil
}

// hideURL moves the webhook's URL into a new secret. A dry run stores none, so its request keeps the URL.
func (t *targetChange) hideURL(ctx context.Context, w *pb.Webhook) error {
	if err := autoscaling.ValidateWebhookURL("--url", w.Url); err != nil {
		return app.Usage(err)
	}
	id, err := t.freeSecretID(ctx)
	if err != nil {
		return err
	}
	err = t.setSecret(ctx, id, w.Url)
	if lacksMasterKey(err) {
		t.Note("warning: the cluster has no master key, so the URL is not stored as a secret: every viewer of the namespace can read it")
		return nil
	}
	if err != nil {
		return err
	}
	t.newSecret = id
	if !t.Flags.DryRun {
		w.Url = ""
		w.UrlSecret = id
	}
	return nil
}

// lacksMasterKey reports whether a secret was refused for that reason.
func lacksMasterKey(err error) bool { return client.Info(err).GetMetadata()["missing"] == "MASTER_KEY" }

// finish removes the new secret if the target's change has failed. If that change was made after all, the secret is in
// use, and stays.
func (t *targetChange) finish(ctx context.Context, response proto.Message, failure error) {
	switch {
	case t.newSecret == "":
	case failure != nil:
		_, _ = t.Call(ctx, "DeleteSecret", &pb.DeleteSecretRequest{Name: t.secretName(t.newSecret), RequestId: uuid.New().String()})
	case t.Flags.DryRun:
		w := response.(*pb.NotificationTarget).GetWebhook()
		w.Url = ""
		w.UrlSecret = t.newSecret
	default:
		t.Note("the URL is stored in secret %s", t.newSecret)
	}
}

// freeSecretID returns NAME-url, or NAME-url-2 and so on if secrets have these ids. The loop ends because a namespace has
// few secrets.
func (t *targetChange) freeSecretID(ctx context.Context) (string, error) {
	const longest = 54 // leaves room for the suffix in an id
	target := output.Last(t.name)
	base := strings.TrimRight(target[:min(len(target), longest)], "-") + "-url"
	if autoscaling.IsUID(target) {
		base = "target-" + base // an id begins with a letter
	}
	id := base
	for n := 2; ; n++ {
		_, err := t.Call(ctx, "GetSecret", &pb.GetSecretRequest{Name: t.secretName(id)})
		if client.Reason(err) == "NOT_FOUND" {
			return id, nil
		}
		if err != nil {
			return "", err
		}
		id = base + "-" + strconv.Itoa(n)
	}
}

// isOwnSecret reports whether the secret serves one target and no group.
func (t *targetChange) isOwnSecret(ctx context.Context, id string) bool {
	if id == "" {
		return false
	}
	m, err := t.Call(ctx, "GetSecret", &pb.GetSecretRequest{Name: t.secretName(id)})
	return err == nil && len(m.(*pb.Secret).Groups) == 0 && len(m.(*pb.Secret).NotificationTargets) == 1
}

// setSecret has a request id of its own, so that --request-id stands for the change of the target.
func (t *targetChange) setSecret(ctx context.Context, id, url string) error {
	_, err := t.Call(ctx, "SetSecret", &pb.SetSecretRequest{Name: t.secretName(id), Value: []byte(url), RequestId: uuid.New().String()})
	return err
}

func (t *targetChange) secretName(id string) string {
	return autoscaling.SecretResource(resource.NamespaceIn(t.name), id)
}
