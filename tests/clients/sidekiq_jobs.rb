# Sidekiq, for tests/long/test_redis_job_queues.py. The worker process loads this file too.
#
# usage: ruby sidekiq_jobs.rb CLIENT_URL WORKER_URL

require 'sidekiq'
require 'sidekiq/api'
require 'tempfile'

TIMEOUT_SECONDS = 60

class RecordJob
  include Sidekiq::Job

  def perform(name)
    Sidekiq.redis { |redis| redis.rpush('finished', name) }
  end
end

class FailingJob
  include Sidekiq::Job
  sidekiq_options retry: 0

  def perform
    raise 'this job always fails'
  end
end

def wait_until(description)
  deadline = Time.now + TIMEOUT_SECONDS
  until yield
    abort "timed out waiting until #{description}" if Time.now > deadline
    sleep 0.05
  end
end

def finished
  Sidekiq.redis { |redis| redis.lrange('finished', 0, -1) }
end

def with_worker(url)
  Tempfile.create(['sidekiq', '.yml']) do |settings|
    File.write(settings, ":concurrency: 2\n:poll_interval_average: 0.2\n")
    pid = spawn({ 'REDIS_URL' => url }, 'sidekiq', '--config', settings.path, '--require', File.expand_path(__FILE__))
    begin
      yield pid
    ensure
      Process.kill('TERM', pid)
      Process.wait(pid)
    end
  end
end

unless Sidekiq.server?
  ENV['REDIS_URL'], worker_url = ARGV
  names = Array.new(20) { |number| "job-#{number}" }
  RecordJob.perform_bulk(names.map { |name| [name] })
  RecordJob.perform_in(1, 'scheduled')
  failing = FailingJob.perform_async
  abort 'the queue does not hold 21 jobs' unless Sidekiq::Queue.new.size == 21

  with_worker(worker_url) do |pid|
    wait_until('every job has run once') { finished.sort == [*names, 'scheduled'].sort }
    wait_until('the failed job is in the dead set') { Sidekiq::DeadSet.new.find_job(failing) }
    wait_until('the worker is listed') { Sidekiq::ProcessSet.new.any? { |process| process['pid'] == pid } }
  end
  stats = Sidekiq::Stats.new
  counts = [stats.enqueued, stats.scheduled_size, stats.dead_size]
  abort "unexpected numbers of enqueued, scheduled and dead jobs: #{counts}" unless counts == [0, 0, 1]
end
