import type { Verify, VerifyCheck } from '@idunn/client';
import { CHECKS, withoutReplica } from '@idunn/kernel/messages';
import { abridged, plural, short } from '../render/format.ts';
import { type Style, signsOf } from '../render/style.ts';
import { table } from '../render/table.ts';

/** Groups the checks for the brief output. An unlisted check, such as a prebuilt artifact's, keeps its own line. */
const TOPICS: readonly { name: string; checks: readonly string[]; passed: string }[] = [
  {
    name: 'release',
    checks: [
      CHECKS.incarnation,
      CHECKS.completionRecord,
      CHECKS.plan,
      CHECKS.build,
      CHECKS.launchContract,
      CHECKS.package,
    ],
    passed: 'the records of its build and settings agree',
  },
  { name: 'signature', checks: [CHECKS.provenance, CHECKS.machine], passed: 'the build’s signature is valid' },
  {
    name: 'files',
    checks: [CHECKS.artifact, CHECKS.releaseDirectory, CHECKS.interpreter],
    passed: 'unchanged since the build',
  },
  {
    name: 'process',
    checks: [CHECKS.process, CHECKS.executable, CHECKS.argv, CHECKS.entry],
    passed: 'it runs this release',
  },
  { name: 'lease', checks: [CHECKS.writeLease], passed: 'the live version has it' },
  { name: 'health', checks: [CHECKS.threeTruths, CHECKS.readyReceipt], passed: 'it has passed its health check' },
];
/** These check codes may be followed by a name, so they are matched as prefixes. */
const PREFIXES: readonly string[] = [CHECKS.artifact, CHECKS.process, CHECKS.provenance];
/** When one of these checks fails, its name is shown too, because its detail does not say what was checked. */
const PARTS: ReadonlySet<string> = new Set([
  CHECKS.artifact,
  CHECKS.executable,
  CHECKS.argv,
  CHECKS.plan,
  CHECKS.build,
]);

/** One line for a topic whose checks all passed. Otherwise, one for each check that did not. */
function byTopic(checks: readonly VerifyCheck[]): VerifyCheck[] {
  const named = checks.map(({ check, verdict, detail }) => {
    const own = withoutReplica(check);
    const code = PREFIXES.find((prefix) => own.startsWith(prefix)) ?? own;
    const topic = TOPICS.find((one) => one.checks.includes(code));
    if (topic === undefined) return { check, verdict, detail: verdict === 'ok' ? abridged(detail) : detail };
    const isFurtherProcess = code === CHECKS.process && own !== code;
    const part = PARTS.has(code) || isFurtherProcess ? `${own}: ` : '';
    return { check: check.replace(own, topic.name), verdict, detail: verdict === 'ok' ? topic.passed : part + detail };
  });
  return [...Map.groupBy(named, ({ check }) => check).values()].flatMap((group) => {
    const failed = group.filter(({ verdict }) => verdict !== 'ok');
    return failed.length > 0 ? failed : group.slice(0, 1);
  });
}

/** One line for each check or topic, then one sentence. A check that could not run is never shown as passed. */
export function renderVerify(
  { target, incarnation, revision, verdict, checks }: Verify,
  style: Style,
  isBrief: boolean,
): string[] {
  const count = (wanted: VerifyCheck['verdict']): number => checks.filter((check) => check.verdict === wanted).length;
  const name = `${style.bold(target)} at ${short(revision)}${isBrief ? '' : ` (${short(incarnation)})`}`;
  const signs = signsOf(style);
  const sentence = {
    ok: `${style.good(`${signs.yes} ok:`)} ${name} is what was deployed, in all ${plural(checks.length, 'check')}.`,
    differs:
      `${style.bad(`${signs.no} differs:`)} ${name} ` +
      `is not what was deployed, in ${plural(count('differs'), 'check')}.`,
    unknown:
      `${style.note(`${signs.doubt} not checkable:`)} ${plural(count('unknown'), 'check')} of ${name} could not ` +
      'run, which counts as a failure.',
  }[verdict];
  const rows = (isBrief ? byTopic(checks) : checks).map((check) => [mark(check, style), check.check, check.detail]);
  return [...table(rows), '', sentence, ...(isBrief ? [style.dim('--verbose shows each check')] : [])];
}

function mark({ verdict }: VerifyCheck, style: Style): string {
  const signs = signsOf(style);
  switch (verdict) {
    case 'ok':
      return style.good(`${signs.yes} ok`);
    case 'differs':
      return style.bad(`${signs.no} differs`);
    case 'unknown':
      return style.note(`${signs.doubt} not checkable`);
  }
}
