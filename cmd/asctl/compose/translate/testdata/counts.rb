# The program of counts.py for Sidekiq.
require "sidekiq"

class Work
  include Sidekiq::Worker

  def perform(kind)
    Sidekiq.redis { |redis| redis.incr("started") }
    case kind
    when "error", "retry" then require "missing"
    when "skip" then raise Sidekiq::JobRetry::Skip
    when "shutdown" then raise Sidekiq::Shutdown
    end
  end
end
