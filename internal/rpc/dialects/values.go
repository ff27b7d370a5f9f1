package dialects

import (
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"
)

// Map converts each item of a list.
func Map[A, B any](list []A, convert func(A) B) []B {
	converted := make([]B, len(list))
	for i, item := range list {
		converted[i] = convert(item)
	}
	return converted
}

// Passes reports whether a value is one of those that a filter names, or the filter names none.
func Passes(value string, filter ...string) bool {
	isNamed := value != "" && slices.Contains(filter, value)
	return isNamed || !slices.ContainsFunc(filter, func(f string) bool { return f != "" })
}

// Set copies a member that was sent.
func Set[T any](to *T, sent *T) {
	if sent != nil {
		*to = *sent
	}
}

// Duration converts a member in seconds; nil stays nil.
func Duration(seconds *int32) *durationpb.Duration {
	if seconds == nil {
		return nil
	}
	return &durationpb.Duration{Seconds: int64(*seconds)}
}

// Seconds is the reverse of Duration.
func Seconds(d *durationpb.Duration) *int32 {
	if d == nil {
		return nil
	}
	return new(int32(d.GetSeconds()))
}

// Timestamp converts a time; the zero time is nil.
func Timestamp(t time.Time) *timestamppb.Timestamp {
	if t.IsZero() {
		return nil
	}
	return timestamppb.New(t)
}

// Time is the reverse of Timestamp.
func Time(t *timestamppb.Timestamp) time.Time {
	if t == nil {
		return time.Time{}
	}
	return t.AsTime()
}

// Spelled returns a list as it was sent while it still translates to the native list, and otherwise the native list in
// the cloud's words. So a change by another client shows as drift.
func Spelled[S any, N comparable](sent []S, native []N, translate func(S) N, spell func(N) S) []S {
	return Map(native, func(n N) S {
		for i, s := range sent {
			if translate(s) == n {
				sent = append(sent[:i:i], sent[i+1:]...)
				return s
			}
		}
		return spell(n)
	})
}
