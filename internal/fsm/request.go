package fsm

import (
	"encoding/binary"
	"iter"

	"github.com/asctl/as/internal/autoscaling"
)

var requests = records[autoscaling.Request]{
	key:    requestKey,
	put:    (*state).putRequest,
	remove: (*state).removeRequest,
	all:    func(st *state) iter.Seq[*autoscaling.Request] { return values(st.requestOrder.all(st.mutable)) },
}

func requestKey(r *autoscaling.Request) key { return key{a: r.Namespace, b: r.ID} }

func requestOrderKey(r *autoscaling.Request) string {
	key := make([]byte, 8, 8+len(r.Namespace)+1+len(r.ID))
	binary.BigEndian.PutUint64(key, uint64(r.Time))
	return string(append(key, name(r.Namespace, r.ID)...))
}

func (st *state) putRequest(r *autoscaling.Request) (replaced *autoscaling.Request, _ error) {
	replaced = st.removeRequest(requestKey(r))
	st.answerBytes += len(r.Answer)
	edit(&st.requests, st.mutable).set(name(r.Namespace, r.ID), r)
	edit(&st.requestOrder, st.mutable).set(requestOrderKey(r), r)
	edit(&st.requestsOf, st.mutable).set(name(r.Principal, requestOrderKey(r)), r)
	return replaced, nil
}

func (st *state) removeRequest(id key) *autoscaling.Request {
	removed, _ := st.requests.get(name(id.a, id.b))
	if removed != nil {
		st.answerBytes -= len(removed.Answer)
		st.requests.delete(st.mutable, name(id.a, id.b))
		st.requestOrder.delete(st.mutable, requestOrderKey(removed))
		st.requestsOf.delete(st.mutable, name(removed.Principal, requestOrderKey(removed)))
	}
	return removed
}

// requestToForget returns the request that makes room for r. It is the oldest other one of
// the same caller, so that a busy caller does not shorten the memory of the others, or the
// oldest other one of all if r is the caller's only one. After time was set back, r itself
// may be the oldest.
func (st *state) requestToForget(r *autoscaling.Request) (forget *autoscaling.Request) {
	find := func(_ string, other held[*autoscaling.Request]) bool {
		if other.v != r {
			forget = other.v
		}
		return forget == nil
	}
	entriesOf(&st.requestsOf).Ascend(name(r.Principal, ""), func(key string, own held[*autoscaling.Request]) bool {
		return own.v.Principal == r.Principal && find(key, own)
	})
	if forget == nil {
		entriesOf(&st.requestOrder).Scan(find)
	}
	return forget
}

func (r Reader) Request(namespace, id string) *autoscaling.Request {
	request, _ := r.st.requests.get(name(namespace, id))
	return request
}

// Requests returns the remembered requests, oldest first.
func (r Reader) Requests() iter.Seq[*autoscaling.Request] { return requests.all(r.st) }

// requestsAtOnce is the most requests that a put makes the state forget. It is a bound for
// the entry, and so many small responses make room for the longest one.
const requestsAtOnce = 64

// PutRequest stores the response to a request. Beyond autoscaling.MaxRequests, or
// MaxAnswers, it deletes older ones of the same caller. The deletes are in the log, so that
// every replica forgets the same requests.
func (tx *Tx) PutRequest(r *autoscaling.Request) {
	tx.put(kindRequest, r)
	for range requestsAtOnce {
		if tx.st.requests.len() <= autoscaling.MaxRequests && tx.st.answerBytes <= autoscaling.MaxAnswers {
			return
		}
		forget := tx.st.requestToForget(r)
		tx.DeleteRequest(forget.Namespace, forget.ID)
	}
}

func (tx *Tx) DeleteRequest(namespace, id string) { tx.delete(kindRequest, key{a: namespace, b: id}) }
