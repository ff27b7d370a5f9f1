package docker

import "context"

// ImageID implements providers.ImageResolver.
func (p *Provider) ImageID(ctx context.Context, host, tag string) (string, error) {
	return call(p, host, func(e *engine) (string, error) { return e.idOfTag(ctx, tag) })
}

func (e *engine) idOfTag(ctx context.Context, tag string) (string, error) {
	found, err := e.findImage(ctx, tag)
	if found == nil {
		return "", err
	}
	return found.ID, nil
}
