import { releasePortContract } from '@idunn/authority/testing';
import { temporary } from '../git/testing/repository.ts';
import { appRepository, BUILD, bench, bindingText } from './testing/fleet.ts';

releasePortContract('git, the host runner and the release store', async (t) => {
  const origin = await temporary(t);
  const { repository, first } = await appRepository(origin);
  const { release } = await bench(t, { bindings: { app: bindingText(origin, first) } });
  let commits = 0;
  async function commit(build: 'succeeds' | 'fails'): Promise<string> {
    commits += 1;
    await repository.write('build.cjs', build === 'fails' ? 'process.exit(1);' : `${BUILD}// ${commits}\n`);
    return repository.commit(`commit ${commits}`);
  }
  return { release, target: 'app', commit };
});
