import { evidence, type Facts, isTracked, sources, textOf } from '../../facts.ts';
import { findDependency } from '../../guess/dependencies.ts';
import type { BuildStep, Doubt, Wishes } from '../../model.ts';
import { BUILD_URL } from '../../postgres/logins.ts';
import { buildStep } from '../../stacks/stack.ts';
import type { Framework, FrameworkSettings } from '../framework.ts';
import { prepareCommand } from './postgres.ts';
import { productionSettings, railsPostgres, railsState } from './state.ts';

export const rails: Framework = {
  name: 'Rails',
  language: 'ruby',
  reads: /^config\/(?:database|storage)\.yml$/,
  detect: (facts) => (isTracked(facts, 'bin/rails') && isTracked(facts, 'Gemfile') ? 'bin/rails is there' : null),
  starts: () => [
    {
      argv: ['rails', 'server', '--binding', '{host}', '--port', '{port}'],
      because: 'rails server starts the server of the Gemfile',
    },
  ],
  settings,
};

function settings(facts: Facts, wishes: Wishes): FrameworkSettings {
  const postgres = railsPostgres(facts, wishes);
  const { migrates, ...state } = railsState(facts, postgres !== null);
  const argv = prepareCommand(postgres?.schemas ?? []);
  const health = healthOf(facts);
  const production = productionSettings(facts);
  const redirects = /force_ssl\s*=\s*true/.test(production) && !/assume_ssl\s*=\s*true/.test(production);
  const hasAssets =
    findDependency(facts, /^(?:propshaft|sprockets.*|sassc?-rails|webpacker|shakapacker|vite_rails)$/) !== null;
  const hasQueue =
    findDependency(facts, /^solid_queue$/) !== null && !/^worker:/m.test(textOf(facts, 'Procfile') ?? '');
  return {
    variables: [
      { name: 'RAILS_ENV', value: 'production', why: 'its settings for production' },
      { name: 'RAILS_LOG_TO_STDOUT', value: '1', why: 'so that idunn logs shows its log' },
      { name: 'RAILS_SERVE_STATIC_FILES', value: '1', why: 'no other web server serves public/' },
      { name: 'DISABLE_BOOTSNAP', value: '1', why: 'its cache in tmp/ would be written anew at every start' },
      ...(hasQueue ? [{ name: 'SOLID_QUEUE_IN_PUMA', value: '1', why: 'so that Puma runs its jobs' }] : []),
      ...state.variables,
    ],
    generatedSecrets: ['SECRET_KEY_BASE'],
    // The asset step starts the app, which needs some key but signs nothing.
    buildVariables: {
      RAILS_ENV: 'production',
      SECRET_KEY_BASE: 'only-for-the-build',
      DISABLE_BOOTSNAP: '1',
      ...Object.fromEntries((postgres?.variables ?? []).map(({ name }) => [name, BUILD_URL])),
    },
    steps: [
      ...(redirects ? [exemptFromRedirect(wishes.health ?? health?.path ?? '/')] : []),
      ...(hasAssets ? [buildStep('assets', ['ruby', 'bin/rails', 'assets:precompile'])] : []),
    ],
    ...(health === null ? {} : { health }),
    ...(migrates || wishes.hasServer ? { releaseCommand: { argv, because: 'Rails has migrations' } } : {}),
    scratch: ['tmp', 'log'],
    stores: state.stores,
    postgres,
    knowsState: migrates || state.stores.length + state.doubts.length > 0,
    guesses: state.guesses,
    doubts: [
      ...state.doubts,
      ...credentialDoubts(facts),
      ...(redirects && !wishes.domains?.length ? [NEEDS_HTTPS] : []),
    ],
  };
}

function healthOf(facts: Facts): { readonly path: string; readonly because: string } | null {
  const routes = facts.texts.filter(({ path }) => path === 'config/routes.rb');
  const route = evidence(routes, /^\s*get\s+["']\/?([\w/-]+(?=["'].*rails\/health#show)|(?:up|healthz?)(?=["']))/m);
  if (route !== null) return { path: `/${route.match[1]}`, because: `${route.where} names it` };
  const because = 'no health path is declared, and Rails serves this file once the app is loaded';
  return isTracked(facts, 'public/robots.txt') ? { path: '/robots.txt', because } : null;
}

/** Probes speak plain HTTP to the program, so Rails must not redirect them. */
const exemptFromRedirect = (path: string): BuildStep =>
  buildStep('settings', [
    'ruby',
    '-e',
    "File.write('config/initializers/idunn.rb', ARGV[0])",
    `Rails.configuration.ssl_options[:redirect] = { exclude: ->(request) { request.path == '${path}' } }`,
  ]);

const NEEDS_HTTPS: Doubt = {
  what: 'config.force_ssl redirects every browser to HTTPS, and the route has no certificate',
  remedy: 'Run idunn domain add NAME, or put a proxy with TLS in front.',
};

function credentialDoubts(facts: Facts): readonly Doubt[] {
  const used = evidence(sources(facts), /^[^#\n]*(?:application\.credentials\b|require_master_key\s*=\s*true)/m);
  if (used === null) return [];
  const remedy = 'Give the content of config/master.key as the secret RAILS_MASTER_KEY: docs/guides/secrets.md.';
  return [{ what: `${used.where} may need the key of the encrypted credentials`, remedy }];
}
