// @ts-check
import { createHash } from 'node:crypto';
import { dirname } from 'node:path';
import { STARTS_NODES } from './suites.mjs';

/** @typedef {Pick<import('./run-jobs.mjs').Job, 'name' | 'files'>} Named */

/**
 * For each package, the slow tests and proofs that depend most on it, by the first word of their names.
 * All of them run the whole product, so imports cannot tell.
 *
 * @type {Readonly<Record<string, string>>}
 */
export const COVERED_BY = {
  agent: 'agent machine hub compose',
  attendant: 'attended gated wrapped start',
  authority:
    'simulator deploy crash chaos bad restart rollback migrations rollout revoke replicas batches receipts compose',
  cli: 'manual init your guides setup adopt upgrade remote ci install everywhere bare tutorial compose',
  client: 'remote ci libraries',
  config: 'settings edit combinations earlier roots trust compose',
  daemon: 'acme telemetry tenants notices backup restored gone page profile own compose',
  drivers: 'systemd everywhere containers nomad haproxy nginx hostile secrets copy static shared reboot web compose',
  host: 'machine agent deploy backup migrations systemd containers everywhere compose',
  init: 'init your guides compose',
  install: 'setup adopt upgrade install init',
  kernel: 'receipts upgrade key fleets shared',
  ladder: 'ladder bundles guard libraries',
  machine: 'machine hub agent',
  observer: 'observer lost readopt',
  readiness: 'observer dependencies bad profile',
  region: 'region bucket copy simulator',
  release: 'hostile sandbox prebuilt trust registry authorize settings verify compose',
  replication: 'region bucket copy offsite',
  router: 'router routes wire parser protocols canary http http2 tls switch succession compose',
  schemas: 'deploy agent page',
  simulator: 'simulator',
  stores: 'backup migrations postgres redis mixed copy shared adopt compose',
  system: 'sandbox secrets key hostile root shared reboot',
  web: 'page catalogue',
  workload: 'deploy mixed upgrade libraries',
};

/** @param {string} path `region` for `proofs/region-kill.proof.ts`, and for a folder `region`. */
export const topicOf = (path) => path.split('/').at(-1)?.split(/[-.]/)[0] ?? '';

/** @param {Pick<Named, 'files'>} job */
export const startsNodes = ({ files }) => files.some((file) => STARTS_NODES.test(file));

/**
 * How closely a job is tied to the changed files. 3: its own file changed. 2: a changed file or one of its folders
 * is named like the job, or lies beside its unit test.
 * 1: it covers a changed package. 0: none of these.
 *
 * @type {(job: Named, changed: readonly string[]) => number}
 */
function closeness({ name, files }, changed) {
  if (files.some((file) => changed.includes(file))) return 3;
  const topics = new Set(files.length === 1 ? files.map(topicOf) : [topicOf(name.split(':')[0] ?? '')]);
  const code = changed.filter((path) => !/\.md$|\.test\.ts$/.test(path));
  // A unit test's name, such as `source` or `runner`, means something only in its own folder.
  const isClose = files.every((file) => file.startsWith('packages/'))
    ? (/** @type {string} */ path) => files.some((file) => dirname(file) === dirname(path))
    : (/** @type {string} */ path) => path.split('/').some((part) => topics.has(topicOf(part)));
  if (code.some(isClose)) return 2;
  const packages = new Set(code.flatMap((path) => /^packages\/([^/]+)\//.exec(path)?.[1] ?? []));
  return [...packages].some((one) => COVERED_BY[one]?.split(' ').some((topic) => topics.has(topic))) ? 1 : 0;
}

/**
 * The order in which CI tries the slow jobs until its time is used. Two of three are tied to the changes, the closest
 * first. Each third comes from an order that differs with each commit, so that over time every job has its turn.
 *
 * @template {Named} Job
 * @param {readonly Job[]} jobs
 * @param {readonly string[]} changed
 * @param {string} commit
 * @returns {Job[]}
 */
export function sliceOrder(jobs, changed, commit) {
  const ranked = jobs.map((job) => ({
    job,
    closeness: closeness(job, changed),
    turn: createHash('sha256').update(`${commit} ${job.name}`).digest().readUInt32BE(),
  }));
  const rotating = ranked.toSorted((one, other) => one.turn - other.turn);
  const touched = rotating.filter((one) => one.closeness > 0).toSorted((one, other) => other.closeness - one.closeness);
  const queues = { touched: [...touched, ...rotating].values(), rotating: rotating.values() };
  /** @type {Set<Job>} */
  const order = new Set();
  for (;;) {
    const next = queues[order.size % 3 === 2 ? 'rotating' : 'touched'].next().value;
    if (next === undefined) return [...order];
    order.add(next.job);
  }
}
