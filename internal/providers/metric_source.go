package providers

import "context"

// MetricSource measures what the service cannot see, such as the length of a queue.
type MetricSource interface {
	// TakesQueries reports whether Query needs a text in the source's own language. Otherwise, the source has one value.
	TakesQueries() bool
	// Query returns the present value, or NotFound if there is none now. It never returns a value that is known to be old
	// or incomplete.
	Query(ctx context.Context, query string) (float64, error)
}

// KeySource is implemented by metric sources whose queries name keys.
type KeySource interface {
	// CheckQuery checks the syntax, without asking the source.
	CheckQuery(query string) error
	// QueryKeys is Query, and also returns the keys that do not exist.
	QueryKeys(ctx context.Context, query string) (value float64, missing []string, err error)
}

// QuerySource queries any source. Only a KeySource has missing keys.
func QuerySource(ctx context.Context, source MetricSource, query string) (value float64, missing []string, err error) {
	if keys, ok := source.(KeySource); ok {
		return keys.QueryKeys(ctx, query)
	}
	value, err = source.Query(ctx, query)
	return value, nil, err
}
