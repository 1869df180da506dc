// WordPress with MariaDB, from the usual compose file. Each write is an upload: a row, and a file in the volume.
import { basename } from 'node:path';
import { commit } from '../real-apps/workspace.ts';
import { firstUp, type Stack } from './stack.ts';
import { NO_WORDPRESS, wordpressImages } from './wordpress-image.ts';

const [USER, PASSWORD] = ['ada', 'correct-horse-battery'];

const compose = (image: string): string => `services:
  wordpress:
    image: ${image}
    restart: always
    ports: ["8080:80"]
    environment:
      WORDPRESS_DB_HOST: db
      WORDPRESS_DB_USER: exampleuser
      WORDPRESS_DB_PASSWORD: examplepass
      WORDPRESS_DB_NAME: exampledb
    volumes: ["wordpress:/var/www/html"]
  db:
    image: mariadb:10.11
    restart: always
    environment:
      MARIADB_DATABASE: exampledb
      MARIADB_USER: exampleuser
      MARIADB_PASSWORD: examplepass
      MARIADB_RANDOM_ROOT_PASSWORD: "1"
    volumes: ["db:/var/lib/mysql"]

volumes:
  wordpress:
  db:
`;

/** XML-RPC reports a failure with status 200, which becomes 500 here. */
async function call(url: string, method: string, members: Readonly<Record<string, string>>): Promise<Response> {
  const struct = Object.entries(members).map(
    ([name, of]) => `<member><name>${name}</name><value>${of}</value></member>`,
  );
  const values = ['1', USER, PASSWORD, `<struct>${struct.join('')}</struct>`];
  const params = values.map((value) => `<param><value>${value}</value></param>`).join('');
  const body = `<methodCall><methodName>${method}</methodName><params>${params}</params></methodCall>`;
  const answer = await fetch(`${url}/xmlrpc.php`, { method: 'POST', body });
  const text = await answer.text();
  const why = /faultString<\/name>\s*<value><string>([^<]*)/.exec(text)?.[1] ?? text;
  return text.includes('<params>')
    ? new Response(text)
    : new Response(why, { status: answer.ok ? 500 : answer.status });
}

export const wordpress: Stack = {
  skip: NO_WORDPRESS,
  async images(scratch) {
    const image = await wordpressImages(scratch);
    return { 'library/wordpress:1': image(1), 'library/wordpress:2': image(2) };
  },
  async deploy({ idunn, workspace, registry, port, url, engine }) {
    await workspace.write('compose.yaml', compose(`${registry}/library/wordpress:1`));
    commit(workspace.directory, 'Run WordPress');
    await idunn(['init', '--repository', workspace.directory, '--target', 'app', '--port', `${port}`]);
    await idunn(firstUp(engine));
    const login = { user_name: USER, admin_password: PASSWORD, admin_password2: PASSWORD };
    const body = new URLSearchParams({ ...login, weblog_title: 'Blog', admin_email: 'ada@example.org' });
    const page = await (await fetch(`${url}/wp-admin/install.php?step=2`, { method: 'POST', body })).text();
    if (!page.includes('Success!')) throw new Error(`WordPress was not installed: ${page.slice(-2_000)}`);
  },
  upgrade: async ({ idunn, registry }) =>
    void (await idunn(['up', 'app', '--image', `${registry}/library/wordpress:2`])),
  version: async (url) => Number((await fetch(url, { method: 'HEAD' })).headers.get('x-image')),
  records: {
    write: (url, id) =>
      call(url, 'wp.uploadFile', { name: `${id}.txt`, type: 'text/plain', bits: `<base64>${btoa(id)}</base64>` }),
    async read(url) {
      const library = await (await call(url, 'wp.getMediaLibrary', { number: '100000' })).text();
      const ids: string[] = [];
      for (const link of new Set(library.match(/http:[^<]*\.txt/g))) {
        const id = basename(link, '.txt');
        if ((await (await fetch(link)).text()) === id) ids.push(id);
      }
      return ids;
    },
  },
};
