package disruption

// CauseCount is the number of the table's rows.
const CauseCount = int(causeCount)

// Row returns the row that has decided, unless no hold had an effect.
func (v Verdict) Row() (Cause, bool) { return v.cause, v.Action != Go }
