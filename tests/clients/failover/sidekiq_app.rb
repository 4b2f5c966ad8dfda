# A Sidekiq worker with a producer thread, for tests/long/test_redis_failover.py. Prints the time at which each finished
# job was added. The options are those of docs/redis/client-libraries.md.
#
# usage: WAY=sentinel|proxy TOKEN=... ADDRESSES="HOST:PORT..." sidekiq --require sidekiq_app.rb

require 'sidekiq'

$stdout.sync = true
Redis.silence_deprecations = true
password = ENV.fetch('TOKEN')
nodes = ENV.fetch('ADDRESSES').split.map { |address| address.split(':') }.map { |host, port| { host:, port:, password: } }
options = if ENV.fetch('WAY') == 'sentinel'
            { url: 'redis://mymaster', sentinels: nodes, password:, connect_timeout: 0.5, read_timeout: 1 }
          else
            nodes.first
          end

class TickJob
  include Sidekiq::Job
  sidekiq_options queue: ENV.fetch('WAY')

  def perform(added)
    $stdout.write("done #{added}\n")
  end
end

Sidekiq.configure_server do |config|
  config.redis = options
  config.on(:startup) do
    Thread.new do
      loop do
        sleep 0.1
        TickJob.perform_async(Time.now.to_f)
      rescue StandardError => e
        warn e.message
      end
    end
  end
end
