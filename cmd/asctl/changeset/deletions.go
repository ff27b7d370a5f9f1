package changeset

import (
	"context"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// deletions run concurrently on the server. Their results are printed in the order of their requests.
type deletions struct {
	*app.App
	// unprinted starts with a deletion that is running.
	unprinted []deletion
}

type deletion struct {
	document *manifest.Document
	// activity is nil if the command does not wait for it.
	activity *pb.Activity
	// result is what is printed unless the activity succeeds.
	result string
}

func (b *deletions) isRunning() bool { return len(b.unprinted) > 0 }

// start requests a deletion. It prints the result at once if neither this deletion nor an earlier one has to be waited for.
func (b *deletions) start(ctx context.Context, d *manifest.Document, how resource.Deletion, wait bool) error {
	started, err := requestDeletion(ctx, b.App, d, how, wait)
	switch {
	case err != nil:
		return err
	case started.activity == nil && !b.isRunning():
		b.print(started)
	default:
		b.unprinted = append(b.unprinted, started)
	}
	return nil
}

func requestDeletion(ctx context.Context, c *app.App, d *manifest.Document, how resource.Deletion, wait bool) (deletion, error) {
	conn, err := c.Connect()
	if err != nil {
		return deletion{}, err
	}
	response, err := resource.OfManifest(d.Kind.Name).Delete(ctx, conn, DocumentName(d), how)
	started := deletion{document: d, result: "deleted"}
	switch {
	case status.Code(err) == codes.NotFound:
		started.result = "does not exist"
	case err != nil:
		return deletion{}, err
	case resource.GoesOn(response):
		started.result = "deleting"
		if wait {
			started.activity = response.(*pb.Activity)
		}
	}
	return started, nil
}

// await waits for all deletions. After a failure it only prints the others, which go on.
func (b *deletions) await(ctx context.Context) (failure error) {
	for _, d := range b.unprinted {
		if failure == nil && d.activity != nil {
			if _, err := b.WaitForActivity(ctx, d.activity); err != nil {
				failure = AtDocument(d.document, err)
				continue
			}
			d.result = "deleted"
		}
		b.print(d)
	}
	b.unprinted = nil
	return failure
}

func (b *deletions) print(d deletion) {
	b.Done(resource.OfManifest(d.document.Kind.Name).Noun, DocumentName(d.document), d.result)
}

// StartDeletion requests the deletion of one resource, which need not exist. finish waits for it unless this is a dry run, and
// prints the result. The errors of both have the document's position.
func StartDeletion(ctx context.Context, c *app.App, d *manifest.Document, how resource.Deletion) (finish func() error, _ error) {
	started, err := requestDeletion(ctx, c, d, how, !c.Flags.DryRun)
	if err != nil {
		return nil, AtDocument(d, err)
	}
	one := deletions{App: c, unprinted: []deletion{started}}
	return func() error { return one.await(ctx) }, nil
}
