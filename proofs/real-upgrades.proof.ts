import { existsSync } from 'node:fs';
import { DOCKER_TOOLS } from '../scripts/lib/docker-tools.mjs';
import type { Image } from '../tests/e2e/lib/compose-host/images.ts';
import { enterComposeHost, NO_COMPOSE_HOST, noImages } from '../tests/e2e/lib/compose-host.ts';
import type { Scope } from '../tests/e2e/lib/fleet.ts';
import { type Claim, claim, type Proof } from './lib/proof.ts';
import { upgradeBadly } from './lib/real-upgrades/broken-run.ts';
import { browserImage, NO_BROWSER } from './lib/real-upgrades/browser.ts';
import { confirmBroken } from './lib/real-upgrades/plain-run.ts';
import { brokenRelease, buildImages, soundRelease } from './lib/real-upgrades/release.ts';
import { namesOf, Results } from './lib/real-upgrades/results.ts';
import { type Selection, select } from './lib/real-upgrades/selection.ts';
import { upgradeSoundly } from './lib/real-upgrades/sound-run.ts';
import { withScope } from './lib/stage.ts';

const LEAST = { soundUpgrades: 25, rollbacks: 5, brokenUpgrades: 20 };
const MOST_WARNED = 3;
/** These are reported, and not claimed: no rule may be tuned to reach them at the price of a false stop. */
const AIMS = { stopped: 9, stoppedOrWarned: 13, stoppedWithCheck: 16 };

export const proof: Proof = {
  name: 'real-upgrades',
  promise:
    'No sound upgrade of a real app is stopped or gets a question, many broken ones are stopped, and no user’s credential is kept.',
  skip:
    NO_COMPOSE_HOST ||
    NO_BROWSER ||
    noImages('postgres:17-bookworm', 'mysql:8', 'redis') ||
    (!existsSync(DOCKER_TOOLS.python) && 'uv is not installed; npm run proof installs it with micromamba'),
  async run({ quick, note }) {
    const selection = await select(quick);
    await buildImages([...imagesOf(selection), ...(quick ? [] : [browserImage()])]);
    await enterComposeHost();
    const results = new Results(note);
    const claims = await tryAll(selection, results);
    const { search, broken, checked, rollbacks, questions } = results;
    const counts = { ...results.figures(() => true), rollbacks: rollbacks.length, questions: questions.length };
    const figures = {
      ...counts,
      leaked: search.leaks.size,
      aims: AIMS,
      heldOut: results.figures((app) => app.isHeldOut === true),
      brokenByRollback: results.brokenByRollback,
      askedWrongly: questions,
      missed: namesOf(broken, 'passed'),
      notStoppedWithCheck: namesOf(checked, 'passed', 'warned'),
      leaks: [...search.leaks],
    };
    claims.push(
      claim('no sound upgrade was stopped', counts.falseStops === 0),
      claim('no sound upgrade got a question', counts.questions === 0),
      claim(`at most ${MOST_WARNED} sound upgrades got a warning`, counts.warned <= MOST_WARNED),
      claim('no cookie or token is in Idunn’s files, output or answers', figures.leaked === 0),
    );
    if (quick) claims.push(claim('the broken upgrade was stopped', counts.stopped > 0));
    if (quick || selection.isEverything) {
      claims.push(claim('the same search finds sessions in the apps’ own data', search.ownFiles.size > 0));
    }
    if (selection.isEverything) {
      for (const [name, least] of Object.entries(LEAST)) {
        claims.push(claim(`${name} is at least ${least}`, counts[name as keyof typeof LEAST] >= least));
      }
    }
    return { figures, claims };
  },
};

function imagesOf({ parts, apps, groups }: Selection): Image[] {
  const sound = parts.has('sound') ? apps.flatMap((app) => app.versions.map((one) => soundRelease(app, one))) : [];
  const broken = groups.flatMap(({ app, version, upgrades }) => [
    soundRelease(app, version),
    ...upgrades.map(brokenRelease),
  ]);
  return [...sound, ...broken].flatMap(({ images }) => Object.values(images));
}

/** Each claim says that one app got to the end of one part. An app that fails does not end the others. */
async function tryAll({ parts, apps, groups }: Selection, results: Results): Promise<Claim[]> {
  const claims: Claim[] = [];
  async function attempt(says: string, act: (scope: Scope) => Promise<unknown>): Promise<void> {
    const outcome = await withScope(act).catch((error: unknown) => {
      results.note(error instanceof Error ? (error.stack ?? error.message) : String(error));
      return false;
    });
    claims.push(claim(says, outcome !== false));
  }

  for (const app of parts.has('sound') ? apps : []) {
    await attempt(`${app.name} worked after a crash, each upgrade, going back and a restore`, (scope) =>
      upgradeSoundly(scope, app, results),
    );
  }
  for (const group of groups) {
    const name = `${group.app.name} ${group.version}`;
    if (parts.has('plain')) {
      await attempt(
        `each broken upgrade of ${name} is healthy and broken under plain Compose`,
        async (scope) => (await confirmBroken(scope, group, results.note)).length === group.upgrades.length,
      );
    }
    if (parts.has('broken') || parts.has('check')) {
      await attempt(`each broken upgrade of ${name} was tried`, (scope) => upgradeBadly(scope, group, parts, results));
    }
  }
  return [...claims, claim('something was tried', claims.length > 0)];
}
