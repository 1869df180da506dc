import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  doubtsOf,
  type Files,
  loginsOf,
  proposedFor,
  releaseOf,
  startOf,
  stepsOf,
  storesOf,
  variableOf,
} from '../../testing/proposed.ts';

const DEFAULT = `default: &default
  adapter: sqlite3
  pool: <%= ENV.fetch("RAILS_MAX_THREADS") { 5 } %>
development:
  <<: *default
  database: storage/development.sqlite3
`;
const project = (production: string, more: Files = {}): Files => ({
  Gemfile: 'gem "rails"\ngem "propshaft"\ngem "sqlite3"\ngem "puma"\n',
  'Gemfile.lock': '',
  'bin/rails': '#!/usr/bin/env ruby\n',
  'bin/rake': '#!/usr/bin/env ruby\n',
  'config/routes.rb': '  get "up" => "rails/health#show", as: :rails_health_check\n',
  'config/database.yml': `${DEFAULT}production:\n${production}`,
  ...more,
});
const one = (line: string): string => `  <<: *default\n  ${line}\n`;
const named = (name: string, line: string): string => `  ${name}:\n    <<: *default\n    ${line}\n`;

test('Rails with several databases under storage/ keeps that directory', () => {
  const proposal = proposedFor(
    project(named('primary', 'database: storage/production.sqlite3') + named('queue', 'database: storage/q.sqlite3')),
  );
  assert.deepEqual(storesOf(proposal), ['files storage at storage']);
  assert.equal(startOf(proposal), 'bin/rails server --binding {endpoint-host} --port {endpoint-port}');
  assert.equal(stepsOf(proposal), 'bundle install\nruby bin/rails assets:precompile');
  assert.deepEqual(proposal.steps[0]?.cache?.outputs, ['vendor/bundle']);
  assert.equal(releaseOf(proposal), 'bin/rails db:prepare');
  assert.deepEqual([proposal.health, proposal.service.scratch], [{ kind: 'http', path: '/up' }, ['tmp', 'log']]);
  assert.deepEqual([variableOf(proposal, 'SECRET_KEY_BASE'), doubtsOf(proposal)], ['generated', '']);
});

test('database.yml is read through its ERB, and a variable names the file where it names none', () => {
  const STORAGE = 'files storage at storage';
  for (const [production, store, name, url] of [
    [one('database: db/production.sqlite3'), 'files db at db,sqlite db/production.sqlite3'],
    [one('database: <%= Rails.root.join("db", "a.sqlite3") %>'), 'files db at db,sqlite db/a.sqlite3'],
    [one('database: db/<%= Rails.env %>.sqlite3'), 'files db at db,sqlite db/production.sqlite3'],
    [one('# database: path/to/production.sqlite3'), STORAGE, 'DATABASE_URL', 'sqlite3:storage/production.sqlite3'],
    [one("url: <%= ENV['MY_URL'] %>"), STORAGE, 'MY_URL', 'sqlite3:storage/production.sqlite3'],
    [named('cache', 'database: /mnt/c.db'), STORAGE, 'CACHE_DATABASE_URL', 'sqlite3:storage/production_cache.sqlite3'],
  ] as const) {
    const proposal = proposedFor(project(production));
    assert.deepEqual(
      [storesOf(proposal).join(), variableOf(proposal, name ?? 'DATABASE_URL')],
      [store, url],
      production,
    );
  }
});

const DISK = {
  'config/storage.yml': 'local:\n  service: Disk\n  root: <%= Rails.root.join("storage") %>\n',
  'config/environments/production.rb': '  config.active_storage.service = :local\n',
};

test('Rails on PostgreSQL keeps storage/ only if a model has attachments', () => {
  const plain = proposedFor(project(one('adapter: postgresql'), DISK));
  assert.deepEqual(
    [storesOf(plain), loginsOf(plain), releaseOf(plain)],
    [[], 'DATABASE_URL=url', 'bin/rails db:prepare'],
  );
  const files = project(one('adapter: postgresql'), { ...DISK, 'app/models/user.rb': '  has_one_attached :photo' });
  assert.deepEqual(storesOf(proposedFor(files)), ['files storage at storage']);
});

test('the database of Solid Queue becomes a schema, and any other second database leaves all to the user', () => {
  const of = (...names: string[]) =>
    proposedFor(project(names.map((name) => named(name, `adapter: postgresql\n    database: shop_${name}`)).join('')));
  assert.equal(loginsOf(of('primary', 'queue')), 'DATABASE_URL=url QUEUE_DATABASE_URL=url?schema_search_path=queue');
  assert.match(releaseOf(of('primary', 'queue')) ?? '', /^bin\/rake .*CREATE SCHEMA IF NOT EXISTS queue.* db:prepare$/);
  assert.deepEqual([of('primary', 'billing').postgres, releaseOf(of('primary', 'billing'))], [undefined, undefined]);
});

test('Rails on a server of the user keeps only its uploads, and gets no release command', () => {
  const proposal = proposedFor(project(one('adapter: postgresql'), DISK), { postgres: false });
  assert.deepEqual([storesOf(proposal), releaseOf(proposal)], [['files storage at storage'], undefined]);
  assert.match(doubtsOf(proposal), /PostgreSQL server/);
  assert.deepEqual(storesOf(proposedFor(project(one('adapter: mysql2')))), []);
});

test('force_ssl does not redirect the probe', () => {
  const steps = (text: string) => stepsOf(proposedFor(project(one(''), { 'config/environments/production.rb': text })));
  assert.match(steps('# config.assume_ssl = true\nconfig.force_ssl = true'), /request\.path == '\/up'/);
  assert.doesNotMatch(steps('config.assume_ssl = true\nconfig.force_ssl = true'), /request\.path/);
});

test('bundle exec leads to the program of a gem', () => {
  const proposal = proposedFor(project(one(''), { Procfile: 'web: bundle exec puma -C config/puma.rb\n' }));
  assert.equal(startOf(proposal), 'vendor/bin/puma -C config/puma.rb');
  assert.match(stepsOf(proposal), /bundle binstubs/);
});

test('a route is a suspicion, and the hosts for development are not those of production', () => {
  const { health, guesses } = proposedFor(
    project(one('database: storage/a.sqlite3'), {
      'config/routes.rb': 'get "/up" => proc { [200, {}, []] }',
      'config/environments/development.rb': 'config.hosts << "lvh.me"',
    }),
  );
  assert.deepEqual(health, { kind: 'http', path: '/up' });
  assert.equal(guesses.find(({ what }) => what.endsWith('/up'))?.kind, 'suspected');
});

test('PostGIS keeps its scheme, CarrierWave its uploads, and ERB’s choice of a database is left open', () => {
  const postgis = proposedFor(project('  adapter: postgis\n', { Gemfile: 'gem "rails"\ngem "carrierwave"\n' }));
  assert.match(variableOf(postgis, 'DATABASE_URL') ?? '', /^postgis:\/\//);
  assert.deepEqual(storesOf(postgis), ['files uploads at public/uploads']);
  const branches = '<% if ENV["A"] %>\n  adapter: mysql2\n<% else %>\n  adapter: sqlite3\n<% end %>\n';
  assert.match(doubtsOf(proposedFor(project(branches))), /chooses its database by conditions/);
});
