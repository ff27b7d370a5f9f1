package builtin

import (
	"fmt"
	"net/http"
)

var errManyFields = fmt.Errorf("the request has more than %d header fields", maxFields)

// ServeHTTP counts the memory of a request for as long as the server has it.
func (f *httpFront) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	f.serving.begin()
	defer f.serving.end()
	head, fields := headCost(r)
	cost := requestCost + head + bodyCost(r)
	memory, refusal := f.pool.admit(r, cost, fields)
	if refusal != nil && r.ProtoMajor == 2 {
		_ = r.Body.Close() // drops what is buffered
		var ok bool
		if memory, ok = f.pool.node.refusals.take(f.pool.name, requestCost+head); !ok {
			f.pool.metrics.rejected.Inc()
			panic(http.ErrAbortHandler) // unlike a response, a reset does not wait for the client
		}
	}
	switch conn, _ := r.Context().Value(clientKey{}).(*clientConn); {
	case conn == nil:
		defer memory.release()
	case r.ProtoMajor == 2:
		conn.beginRequest(false)
		stream := &streamWriter{ResponseWriter: w, conn: conn}
		defer stream.end(memory)
		w = stream
	default:
		conn.beginRequest(true)
		defer memory.release()
		defer conn.chargeHead(head) // the server keeps it while it waits for the client
	}
	isAnswered := f.answerPlain(w, r) || f.answerReady(w, r) || f.pool.answerChallenge(w, r) || f.answerRedirect(w, r)
	if !isAnswered {
		f.respond(w, r, cost, refusal)
	}
}

func (p *pool) admit(r *http.Request, cost int64, fields int) (claim, error) {
	if fields > maxFields {
		return claim{}, errManyFields
	}
	payer := p.table.Load().find(r.Host, routingPath(r.URL)).payer()
	memory, ok := p.node.requests.take(payer, cost)
	if !ok {
		return claim{}, errNoMemory
	}
	return memory, nil
}
