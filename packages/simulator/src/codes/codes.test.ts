import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Code, catalogue } from '@idunn/kernel';
import { askAll } from './testing/asked.ts';
import { CodeCollector } from './testing/code-collector.ts';
import { SCRIPTS } from './testing/scripts.ts';

const PACKAGES = join(import.meta.dirname, '../../..');

/** The sources of the error codes that simulated deployments and restarts can raise. */
const RAISING: readonly string[] = [
  'authority/src',
  // What the observer finds to disagree.
  'readiness/src/correlation',
  // What the drivers of the simulated world refuse.
  'simulator/src/ports',
];

/** Why a code is never reached by them. One that is reached all the same has no place here. */
const UNREACHED: Partial<Record<Code, string>> = {
  'attendant-unreachable': 'no link of the simulated world is lost by itself; links.test.ts loses one',
  'agent-silent': 'these scenarios have one machine; machines/silence.test.ts reaches it',
  'machine-changed': 'these scenarios have one machine; machines/moving.test.ts reaches it',
  'machine-not-joined': 'these scenarios have one machine; machines/moving.test.ts reaches it',
  'machine-removed': 'these scenarios have one machine; machines/moving.test.ts reaches it',
  'arrival-overdue': 'the answer to an arrival; moves.test.ts reaches it',
  'dependency-not-ready': 'these scenarios have no dependencies; relations.test.ts reaches it',
  'provider-in-use': 'these scenarios have no dependencies; relations.test.ts reaches it',
  'contract-breaking': 'these scenarios have no contracts; contracts.test.ts reaches it',
  'contract-uncomparable': 'these scenarios have no contracts; contracts.test.ts reaches it',
  'disk-full': 'the simulated world has no disk to look at; tests/e2e/disk-full.test.ts fills one',
  'deployment-failed': 'the daemon’s watch reports it, and the simulated world has none',
  'deployment-rolled-back': 'the daemon’s watch reports it, and the simulated world has none',
  'errors-after-deployment': 'the daemon’s watch reports it, and the simulated world has none',
  'many-errors': 'the daemon’s watch reports it, and the simulated world has none',
  'data-outside-volumes': 'the daemon reports it; projects/own-data.test.ts reaches it',
  'edits-not-saved': 'the daemon reports it; run/file-edits.test.ts reaches its cause',
  'data-set-aside': 'the daemon reports it; projects/own-data.test.ts reaches it',
  'clients-hidden': 'the daemon reports it; projects/websites/hidden-clients.test.ts reaches it',
  'firewall-bypassed': 'the daemon reports it; tests/e2e/compose-exposure.test.ts reaches it',
  'old-containers-restarted': 'the daemon reports it; tests/e2e/compose-move.test.ts reaches it',
  'protection-dropped': 'the daemon reports it; projects/checks.test.ts reaches it',
  'indexes-wrong': 'the daemon reports it; tests/e2e/compose-stock-servers.test.ts reaches it',
  'redirect-loop': 'the daemon reports it; projects/checks.test.ts reaches it',
  'writes-refused': 'the daemon reports it; usage/judge.test.ts reaches it',
  'update-not-tried': 'only earlier releases refused with it, and their records still hold it',
  'disk-low': 'the daemon reports it; watch/shortages.test.ts reaches it',
  'memory-low': 'the daemon reports it; watch/shortages.test.ts reaches it',
  'migration-rehearsal-failed': 'the real driver raises it, and the engine only adds advice',
  'home-unknown': 'these scenarios have no region; claim-checks.test.ts reaches it',
  'move-interrupted': 'the answer to an arrival; moves.test.ts reaches it',
  'region-missing': 'these scenarios have no region; moves.test.ts reaches it',
  'region-trouble': 'the daemon reports it; moves.test.ts reaches it',
  'writes-lost': 'the region reports it; tests/e2e/region.test.ts reaches it',
  'service-elsewhere': 'these scenarios have no region; moves.test.ts reaches it',
  'service-moving': 'these scenarios have no region; moves.test.ts reaches it',
  'state-gone': 'no disk of these scenarios is detached; state-gone.test.ts reaches it',
  'store-missing': 'the answer to an arrival without its data; the contract of the lease port reaches it',
  'backup-damaged': 'the answer to a restore; restore.test.ts reaches it',
  'backup-failed': 'the daemon reports it; the simulated world schedules no backups',
  'backup-not-accepted': 'the answer to a restore of a target without state',
  'backup-overdue': 'the daemon reports it; the simulated world schedules no backups',
  'backup-unreadable': 'the answer to a restore; restore.test.ts reaches it',
  'backup-unrestorable': 'the daemon reports it; the simulated world schedules no backups',
  'backup-binding-invalid': 'the daemon reports it; the simulated world schedules no backups',
  'offsite-second-machine': 'the daemon reports it; the simulated world schedules no backups',
  'offsite-damaged': 'the daemon reports it; the simulated world schedules no backups',
  'offsite-failed': 'the daemon reports it; the simulated world schedules no backups',
  'offsite-overdue': 'the daemon reports it; the simulated world schedules no backups',
  'restore-failed': 'the simulated machine has a driver that restores',
  'restore-unfinished': 'an incident of a restore; restore-state.test.ts reaches it',
  'route-listener-unavailable': 'the simulated proxy can always listen; mending.test.ts reaches it',
  'adopt-interrupted': 'the daemon reports it; the simulated world has no systemd units',
  'batch-limit': 'the answer to a batch; batches.test.ts reaches it',
  'batch-skipped': 'these scenarios have no batch; batches.test.ts reaches it',
  'batch-superseded': 'these scenarios have no batch; batches.test.ts reaches it',
  'batch-unknown': 'the answer to a cancel of a batch; batches.test.ts reaches it',
  'fleet-ending': 'the daemon answers it, and a batch asks again',
  'release-altered': 'these scenarios alter no release; altered.test.ts reaches it',
  'release-files-added': 'these scenarios alter no release; altered.test.ts reaches it',
  'schedule-conflict': 'the answer to a batch; batches.test.ts reaches it',
  'schedule-missed': 'these scenarios have no batch; batches.test.ts reaches it',
  'binding-missing': 'the daemon reports it; the simulated world has no binding files',
  'settings-not-undone': 'the daemon reports it; tests/e2e/env.test.ts reaches it',
  'engine-fault': 'a defect of Idunn’s own; the checker of faults allows none',
  'exchange-faults-repeated': 'the simulated proxy has no faults of its own',
  'gate-opened-otherwise': 'no simulated gated incumbent outlives a handover; granted.test.ts reaches it',
  'gate-unsupported': 'the simulated driver can gate; capabilities.test.ts takes that away',
  'interpreter-changed': 'simulated releases run without an interpreter of the host',
  'job-busy': 'the answer to a run of a job; jobs.test.ts reaches it',
  'job-failed': 'these scenarios have no jobs; jobs.test.ts reaches it',
  'job-target-down': 'the answer to a run of a job; jobs.test.ts reaches it',
  'job-unknown': 'the answer to a run of a job; jobs.test.ts reaches it',
  'join-closed': 'these scenarios have no jobs, and nothing else joins a program',
  'join-unsupported': 'the simulated driver runs companions and jobs; capabilities.test.ts takes that away',
  'file-server-unreachable': 'no link of the simulated world is lost by itself; links.test.ts loses one',
  'manager-unreachable': 'the simulated machine has no process manager; managed.test.ts gives it one',
  'backup-no-space': 'these scenarios migrate nothing; migrations.test.ts reaches it',
  'migration-failed': 'these scenarios migrate nothing; migrations.test.ts reaches it',
  'migration-missing': 'these scenarios migrate nothing; choose.test.ts reaches it',
  'migration-not-permitted': 'these scenarios migrate nothing; choose.test.ts reaches it',
  'migration-unfinished': 'these scenarios migrate nothing; migrations.test.ts reaches it',
  'migration-unsupported': 'these scenarios migrate nothing; choose.test.ts reaches it',
  'nothing-to-scale': 'the answer to a scale; scaling.test.ts reaches it',
  'replica-failed': 'these scenarios have one replica; scaling.test.ts reaches it',
  'replicas-missing': 'these scenarios have no cluster; cluster/continuity.test.ts reaches it',
  'pods-not-gone': 'these scenarios have no cluster; cluster/commands.test.ts reaches it',
  'replicas-in-the-way': 'these scenarios have one replica; scaling.test.ts reaches it',
  'replicas-unsupported': 'the answer to a scale; scaling.test.ts reaches it',
  'no-rollout': 'these scenarios have no stages; rollouts.test.ts reaches it',
  'rollback-during-rollout': 'these scenarios have no stages; rollouts.test.ts reaches it',
  'rollout-aborted': 'these scenarios have no stages; rollouts.test.ts reaches it',
  'rollout-broken': 'these scenarios have no stages; rollouts.test.ts reaches it',
  'rollout-cannot-overlap': 'these scenarios have no stages; overlap/replicas.test.ts reaches it',
  'rollout-cannot-steer': 'these scenarios have no stages; rollouts.test.ts reaches it',
  'rollout-stalled': 'these scenarios have no stages; rollouts.test.ts reaches it',
  'rollout-unsupported': 'these scenarios ask for no split; splits.test.ts reaches it',
  'look-outdated': 'these scenarios ask for no look',
  'look-unavailable': 'these scenarios ask for no look',
  'route-cannot-share': 'these scenarios have no stages; rollouts.test.ts reaches it',
  'nothing-to-take-over': 'the answer to a takeover',
  'takeover-not-confirmed': 'the answer to a takeover',
  'release-in-use': 'these scenarios bar no build; revocations.test.ts reaches it',
  'release-not-replaced': 'these scenarios bar no build; revocations.test.ts reaches it',
  'release-retired': 'these scenarios bar no build; revocations.test.ts reaches it',
  'release-unknown': 'these scenarios bar no build; revocations.test.ts reaches it',
  'source-revoked': 'these scenarios bar no build; revocations.test.ts reaches it',
  'request-invalid': 'the answer to ids from a clock that is far ahead; preconditions.test.ts reaches it',
  'removal-frozen': 'the answer to a removal; down.test.ts reaches it',
  'removal-incomplete': 'an incident of a removal; down.test.ts reaches it',
  'target-being-removed': 'the answer during a removal; down.test.ts reaches it',
  'certificate-order-failed': 'the daemon reports it; the simulated proxy serves no TLS',
  'firewall-not-applied': 'the simulated machine has no firewall; route-troubles.test.ts reaches it',
  'proxy-edited': 'these scenarios use the built-in router; proxied.test.ts reaches it',
  'proxy-lagging': 'these scenarios use the built-in router; proxied.test.ts reaches it',
  'proxy-unreachable': 'these scenarios use the built-in router; proxied.test.ts reaches it',
  'route-certificate-expiring': 'the simulated proxy serves no TLS',
  'route-certificate-unusable': 'the simulated proxy serves no TLS',
  'router-unreachable': 'no link of the simulated world is lost by itself; links.test.ts loses one',
  'site-flip-unfinished': 'these scenarios have no static release; sites/sites.test.ts reaches it',
  'not-a-service': 'these scenarios have no static release; sites/sites.test.ts reaches it',
  'site-link-unexpected': 'these scenarios have no static release; sites/sites.test.ts reaches it',
  'site-moved': 'these scenarios have no static release; beginning.test.ts reaches it',
  'postgres-empty': 'these scenarios have no database server; database/first.test.ts reaches it',
  'postgres-not-used': 'these scenarios have no dump; tests/e2e/postgres-backups.test.ts reaches it',
  'postgres-unavailable': 'these scenarios have no database server; tests/postgres/restore.test.ts reaches it',
  'postgres-writers-differ': 'these scenarios have no database server; overlap/writers.test.ts reaches it',
  'unrecorded-site': 'these scenarios have no static release; sites/sites.test.ts reaches it',
  'site-route-disagrees': 'these scenarios have no static release; sites/sites.test.ts reaches it',
  'site-unsupported': 'the simulated machine of a static release has a driver for it',
  'target-kind-changed': 'these scenarios have no static release; decide-site.test.ts reaches it',
  'policy-unreadable': 'these scenarios have no policy; trust.test.ts reaches it',
  'trust-lapsed': 'these scenarios have no policy; trust.test.ts reaches it',
  'trust-unjudged': 'these scenarios have no policy; trust.test.ts reaches it',
  'stop-not-durable': 'the answer to those who write stops without the engine',
  'stop-not-written': 'the answer to those who write stops without the engine',
};

/** Every code of the catalogue that appears in a source file other than a test. */
function raisable(): ReadonlySet<string> {
  const sources = RAISING.flatMap((folder) =>
    readdirSync(join(PACKAGES, folder), { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.ts') && !name.endsWith('.test.ts') && !name.includes('testing'))
      .map((name) => readFileSync(join(PACKAGES, folder, name), 'utf8')),
  );
  const words = sources.flatMap((text) =>
    [...text.matchAll(/'([a-z][a-z0-9]*(?:-[a-z0-9]+)+)'/g)].map(([, word = '']) => word),
  );
  return new Set(words.filter((word) => Object.hasOwn(catalogue, word)));
}

test('every code that a deployment or a restart can reach is reached, and each other one says why not', async () => {
  const collector = new CodeCollector();
  for (const scenario of SCRIPTS) await collector.run(scenario);
  await askAll(collector);
  const all = raisable();
  const missing = [...all].filter((code) => !collector.codes.has(code) && UNREACHED[code as Code] === undefined);
  assert.deepEqual(missing.toSorted(), [], 'nothing comes to these');
  const excused = Object.keys(UNREACHED).filter((code) => collector.codes.has(code) || !all.has(code));
  assert.deepEqual(excused, [], 'these are reached, or are raised nowhere');
});
