package aws

func policyOperations() table { return table{} }
