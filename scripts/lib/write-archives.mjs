// The part of `npm run archive` that needs the built packages and the repository's own Node.
import { makeArchive } from '@idunn/install/archive';
import { ROOT } from './root.mjs';

const [into, ...architectures] = process.argv.slice(2);
for (const architecture of architectures) {
  const made = await makeArchive({ root: ROOT, architecture, into });
  if (!made.ok) {
    const { reason, detail, remedy } = made.refusal;
    console.error([reason, ...(detail?.lastOutput ?? []), remedy].join('\n'));
    process.exit(1);
  }
  console.log(made.value.archive);
}
console.log(`Copy an archive, its .sha256 file and ${into}/install.sh to the server, and run there: sh install.sh`);
