# The ordinary aws provider, pointed at AS. It works with OpenTofu and Terraform. With `asserver --dev`:
#
#   asctl configuration create ami-web --provider local --port 8080 -- asserver example-app
#   export AWS_ACCESS_KEY_ID=any AWS_SECRET_ACCESS_KEY=any
#   tofu init && tofu apply
#   curl http://127.0.0.1:7500/
#
# With TLS and access control, take the key from `asctl access-key create --grant editor@default -o env`, set
# AWS_CA_BUNDLE to the cluster's ca.pem, and pass -var endpoint=https://NODE:7480.

terraform {
  required_providers {
    aws = {
      source  = "hashicorp/aws"
      version = "~> 6.46"
    }
  }
}

variable "endpoint" {
  description = "The HTTP address of a node of AS."
  type        = string
  default     = "http://127.0.0.1:7480"
}

variable "release" {
  description = "Goes into the user data. A new value replaces the instances of the web tier."
  type        = string
  default     = "1"
}

provider "aws" {
  region                  = "us-east-1" # any: the access key selects the namespace
  skip_metadata_api_check = true

  endpoints {
    autoscaling = var.endpoint
    cloudwatch  = var.endpoint
    ec2         = var.endpoint
    elb         = var.endpoint
    elbv2       = var.endpoint
    sts         = var.endpoint
  }
}
