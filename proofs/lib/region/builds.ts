import type { LifeAnswer, LifeList } from '@idunn/client';
import type { Host } from '../../../tests/e2e/lib/region.ts';
import { COMMIT } from './stage.ts';

export async function servingBuild(host: Host): Promise<string> {
  const { builds } = JSON.parse(await host.sh('idunn release list --json')) as LifeList;
  const serving = builds.find(({ uses }) => uses.some(({ role }) => role === 'serves'));
  if (serving === undefined) throw new Error(`${host.name} lists no build that serves`);
  return serving.build;
}

export async function revoke(host: Host, build: string, how: '--stop' | '--replace'): Promise<LifeAnswer> {
  const { out, err } = await host.run(['idunn', 'release', 'revoke', build, how, '--reason', 'a CVE', '--json']);
  if (!out.includes('idunn.release-life/v1')) throw new Error(`${host.name} did not revoke: ${out}${err}`);
  return JSON.parse(out) as LifeAnswer;
}

export const unconfirmed = ({ unseen }: LifeAnswer): string => unseen.map(({ member = 'bucket' }) => member).join(' ');

export const commitFix = (host: Host): Promise<string> =>
  host.sh(`echo '# fixed' >> almanac.py; ${COMMIT}`, { directory: '/opt/src/almanac' });
