package aws

func balancerOperations() table { return table{} }
