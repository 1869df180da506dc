import type { Plan } from '@idunn/config';
import { findProgram, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { outputOf } from '@idunn/kernel/programs';
import { accountOf, groupOf } from '@idunn/release';
import type { MemberContext } from './member.ts';

const SYSTEM_PROGRAMS = '/usr/sbin:/usr/bin:/sbin:/bin';
const LIMIT_MS = 30_000;

interface Wanted {
  readonly find: (name: string) => Promise<{ readonly kind: string }>;
  /** The account's name is the last argument. */
  readonly argv: readonly [string, ...string[]];
}

/**
 * The accounts that a plan needs, as `idunn setup` creates them. Only the state's group has the same id on every
 * machine.
 */
function accountsOf({ launch: { identity }, state }: Plan): readonly Wanted[] {
  if (identity === undefined) return [];
  const { group, users } = identity;
  const isOwnGroup = group.name === users[0].name;
  const groups = [
    ...(state?.group === undefined ? [] : [['--gid', String(state.group.gid), state.group.name]]),
    ...(isOwnGroup ? [] : [[group.name]]),
  ];
  const noLogin = ['--home-dir', '/nonexistent', '--shell', '/usr/sbin/nologin'];
  return [
    ...groups.map((words): Wanted => ({ find: groupOf, argv: ['groupadd', '--system', ...words] })),
    ...users.map(({ name }): Wanted => {
      const primary = name === group.name ? ['--user-group'] : ['--gid', group.name];
      return { find: accountOf, argv: ['useradd', '--system', ...primary, ...noLogin, name] };
    }),
  ];
}

/** Creates the users and groups of a plan that this machine lacks. Only root can. */
export async function makeAccounts(plan: Plan, log: MemberContext['log']): Promise<Outcome<'there'>> {
  for (const { find, argv } of accountsOf(plan)) {
    const [program, ...words] = argv;
    const name = words.at(-1) ?? '';
    if ((await find(name)).kind !== 'absent') continue;
    try {
      await outputOf(findProgram(program, SYSTEM_PROGRAMS) ?? program, words, { limitMs: LIMIT_MS });
      log.info({ part: 'packages', target: plan.target }, `ran ${argv.join(' ')}`);
    } catch (error) {
      const said = (error as Error).message.trim().split('\n').at(-1);
      const remedy = `Run this on this machine: ${argv.join(' ')}`;
      return refused(
        refusal('package-unfit', `${name}, which ${plan.target} needs, was not created: ${said}.`, { remedy }),
      );
    }
  }
  return ok('there');
}
