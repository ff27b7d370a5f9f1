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

// start requests the deletion of a resource, which need not exist.
func (b *deletions) start(ctx context.Context, d *manifest.Document, how resource.Deletion, wait bool) error {
	conn, err := b.Connect()
	if err != nil {
		return err
	}
	response, err := resource.OfManifest(d.Kind.Name).Delete(ctx, conn, DocumentName(d), how)
	started := deletion{document: d, result: "deleted"}
	switch {
	case status.Code(err) == codes.NotFound:
		started.result = "does not exist"
	case err != nil:
		return err
	case resource.GoesOn(response):
		started.result = "deleting"
		if wait {
			started.activity = response.(*pb.Activity)
		}
	}
	if started.activity == nil && !b.isRunning() {
		b.print(started)
	} else {
		b.unprinted = append(b.unprinted, started)
	}
	return nil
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

// DeleteDocument deletes one resource, which need not exist, and prints the result. The error has the document's position.
func DeleteDocument(ctx context.Context, c *app.App, d *manifest.Document, how resource.Deletion, wait bool) error {
	one := deletions{App: c}
	if err := one.start(ctx, d, how, wait); err != nil {
		return AtDocument(d, err)
	}
	return one.await(ctx)
}
