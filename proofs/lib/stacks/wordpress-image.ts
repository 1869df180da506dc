// Debian's WordPress, Apache and PHP, in an image that behaves as the official one.
import { existsSync, globSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { STACK_PACKAGES } from '../../../scripts/lib/debian-packages.mjs';
import type { ImageOptions } from '../../../tests/e2e/lib/podman.ts';
import type { Workspace } from '../real-apps/app.ts';

const lacking = STACK_PACKAGES.filter(({ program }) => !existsSync(program)).map((one) => one.package);
export const NO_WORDPRESS = lacking.length > 0 && `run apt-get install --no-install-recommends ${lacking.join(' ')}`;

const MODULES = ['mpm_prefork', 'authz_core', 'dir', 'headers'];
const EXTENSIONS = ['mysqlnd', 'mysqli', 'ctype', 'fileinfo', 'iconv', 'xml', 'opcache'];

/** It starts as root, fills an empty volume, and gives that to www-data. Apache's workers then drop to that user. */
const ENTRYPOINT = `#!/bin/sh
set -e
if [ ! -e index.php ]; then
  echo "WordPress not found in $PWD - copying now..."
  chown www-data:www-data .
  tar --create --directory /usr/src/wordpress --owner www-data --group www-data . | tar --extract
fi
rm -f /run/apache2/apache2.pid
exec "$@"
`;

const CONFIG = `<?php
foreach (['NAME', 'USER', 'PASSWORD', 'HOST'] as $name) define("DB_$name", getenv("WORDPRESS_DB_$name"));
define('DB_CHARSET', 'utf8mb4');
define('WP_DEFAULT_THEME', 'plain');
define('WP_HTTP_BLOCK_EXTERNAL', true);
define('DISABLE_WP_CRON', true);
$table_prefix = 'wp_';
if (!defined('ABSPATH')) define('ABSPATH', __DIR__ . '/');
require_once ABSPATH . 'wp-settings.php';
`;

const apache = (php: string, version: number): string => `ServerName localhost
Listen 80
User www-data
Group www-data
PidFile /run/apache2/apache2.pid
DefaultRuntimeDir /run/apache2
ErrorLog /dev/stderr
${MODULES.map((name) => `LoadModule ${name}_module /usr/lib/apache2/modules/mod_${name}.so`).join('\n')}
LoadModule php_module ${php}
PHPIniDir /usr/local/etc/php
DocumentRoot /var/www/html
DirectoryIndex index.php
Header always set X-Image ${version}
<FilesMatch \\.php$>
  SetHandler application/x-httpd-php
</FilesMatch>
`;

/** Answers a function that makes the image of one version. */
export async function wordpressImages(scratch: Workspace): Promise<(version: number) => ImageOptions> {
  const source = join(scratch.directory, 'wordpress');
  // Debian links some files to other packages, and the settings to /etc.
  await scratch.run('cp', '--recursive', '--dereference', '/usr/share/wordpress', source);
  await scratch.run('rm', '--recursive', `${source}/.htaccess`, `${source}/wp-includes/js`, `${source}/wp-admin/js`);
  await scratch.write('wordpress/wp-config.php', CONFIG);
  await scratch.write('wordpress/wp-content/themes/plain/style.css', '/* Theme Name: Plain */\n');
  await scratch.write('wordpress/wp-content/themes/plain/index.php', "<?php bloginfo('name');\n");
  const [php = ''] = globSync('/usr/lib/apache2/modules/libphp*.so');
  const extensions = dirname(globSync('/usr/lib/php/*/mysqli.so')[0] ?? '');
  const settings = EXTENSIONS.map((name) => `${name === 'opcache' ? 'zend_' : ''}extension=${name}\n`).join('');
  return (version) => ({
    programs: [
      '/usr/sbin/apache2',
      php,
      ...['tar', 'chown', 'rm'].map((name) => `/usr/bin/${name}`),
      ...MODULES.map((name) => `/usr/lib/apache2/modules/mod_${name}.so`),
      ...EXTENSIONS.map((name) => `${extensions}/${name}.so`),
    ],
    copies: { '/usr/src/wordpress': source, '/usr/share/zoneinfo': '/usr/share/zoneinfo' },
    files: {
      '/usr/local/bin/docker-entrypoint.sh': ENTRYPOINT,
      '/usr/local/bin/apache2-foreground': '#!/bin/sh\nexec /usr/sbin/apache2 -DFOREGROUND\n',
      '/usr/local/etc/php/php.ini': `${settings}display_errors=off\nlog_errors=on\n`,
      '/etc/apache2/apache2.conf': apache(php, version),
      '/etc/passwd': 'root:x:0:0::/root:/bin/sh\nwww-data:x:33:33::/var/www:/bin/sh\n',
      '/etc/group': 'root:x:0:\nwww-data:x:33:\n',
    },
    homes: { '/var/www/html': 33, '/run/apache2': 33, '/tmp': 33 },
    config: {
      Entrypoint: ['docker-entrypoint.sh'],
      Cmd: ['apache2-foreground'],
      WorkingDir: '/var/www/html',
      StopSignal: 'SIGWINCH',
      ExposedPorts: { '80/tcp': {} },
      Volumes: { '/var/www/html': {} },
    },
  });
}
