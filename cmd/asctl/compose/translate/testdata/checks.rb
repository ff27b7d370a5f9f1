# The program of checks.py for Sidekiq.
require "sidekiq"

class Work
  include Sidekiq::Worker

  def perform
    Sidekiq.redis { |redis| redis.rpush("started", 1) }
    sleep
  end
end
