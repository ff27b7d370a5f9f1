package scaling

import "math"

// MinErrors is the number of failures below which traffic says nothing about instances.
const MinErrors = 5

// FailsMore reports whether the share of errors is above another share by more than maxPercent, and not by chance. It
// judges the new instances of refreshes and of scale-outs.
func FailsMore(errors, requests int64, share, maxPercent float64) bool {
	return errors >= MinErrors && 100*(WilsonLowerBound(errors, requests)-share) > maxPercent
}

// WilsonLowerBound returns a share that the true one is above, unless the sample is off by three standard deviations.
// The margin is wide because the comparison is repeated many times.
func WilsonLowerBound(errors, requests int64) float64 {
	const z = 3
	n := float64(max(requests, errors))
	p := float64(errors) / n
	return (p + z*z/(2*n) - z*math.Sqrt(p*(1-p)/n+z*z/(4*n*n))) / (1 + z*z/n)
}
