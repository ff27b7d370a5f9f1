package outcome

import "math"

// chanceOf is Fisher's exact test: the probability that a has at least its failures, if all fall at random among a and b.
func chanceOf(a, b Counts) float64 {
	failed := a.Failed + b.Failed
	all := logChoose(a.Ended+b.Ended, failed)
	var sum float64
	for n := a.Failed; n <= min(a.Ended, failed); n++ {
		term := math.Exp(logChoose(a.Ended, n) + logChoose(b.Ended, failed-n) - all)
		sum += term
		if term <= sum*1e-9 { // a has more than its share, so the terms only fall
			break
		}
	}
	return sum
}

// logChoose returns the logarithm of a binomial coefficient.
func logChoose(n, k int64) float64 { return logFactorial(n) - logFactorial(k) - logFactorial(n-k) }

func logFactorial(n int64) float64 {
	value, _ := math.Lgamma(float64(n + 1))
	return value
}
