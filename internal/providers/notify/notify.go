// Package notify passes each notice to the sender for its kind of endpoint.
package notify

import (
	"context"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/notify/mail"
	"github.com/asctl/as/internal/providers/notify/webhook"
)

// Sender sends webhooks and mail. Both reach the same addresses.
type Sender struct{ Webhooks *webhook.Client }

// Notify implements providers.Notifier.
func (s Sender) Notify(ctx context.Context, to providers.Endpoint, n providers.Notice) error {
	if to.Mail != nil {
		return mail.Client{Dial: s.Webhooks.Dial}.Notify(ctx, to, n)
	}
	return s.Webhooks.Notify(ctx, to, n)
}
