import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { commitAll, git } from '../../../scripts/lib/ghostlight-source.mjs';
import type { Fleet } from './fleet.ts';

/** Binds a static release whose one page says its name. `route` is the body of the binding's `[route]`. */
export async function addSite(fleet: Fleet, target: string, route: string): Promise<void> {
  const repository = join(fleet.work, target);
  const recipe = `schema = "idunn.recipe/v1"
target = "${target}"
[[artifact]]
id = "site"
path = "public"
kind = "directory"
[static_release]
artifact = "site"
`;
  for (const [file, text] of Object.entries({ 'deployment/idunn/recipe.toml': recipe, 'public/index.html': target })) {
    await mkdir(dirname(join(repository, file)), { recursive: true });
    await writeFile(join(repository, file), text);
  }
  git(repository, 'init', '--quiet', '--initial-branch=main');
  const binding = `schema = "idunn.binding/v1"
target = "${target}"
[source]
origin = "${repository}"
ref = "refs/heads/main"
minimum_revision = "${commitAll(repository, 'A page')}"
[workload]
driver = "static-release"
[route]
${route}
`;
  await writeFile(join(fleet.directory, `bindings/${target}.toml`), binding);
}
