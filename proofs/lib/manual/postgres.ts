import type { Chapter } from './step.ts';

/** A program that queries through psql, since the server has no package registry for a driver. */
const SHOP = `git init --quiet --initial-branch=main /srv/src/shop; cd /srv/src/shop
  echo 'import os, subprocess, sys, http.server as h
url = os.environ.get("DATABASE_URL", "postgres://localhost/shop")
query = lambda sql: subprocess.check_output(["/usr/bin/psql", url, "-Atc", sql])
class Orders(h.BaseHTTPRequestHandler):
    def do_GET(self):
        rows = query("TABLE orders")
        self.send_response(200); self.end_headers(); self.wfile.write(rows)
if sys.argv[1:]: query("CREATE TABLE IF NOT EXISTS orders (item text)")
else: h.HTTPServer(("127.0.0.1", int(os.environ["PORT"])), Orders).serve_forever()' > app.py
  printf 'web: python3 app.py\\nrelease: python3 app.py migrate\\n' > Procfile; commit`;

/** The service `shop` on Debian's PostgreSQL, as its package sets it up. */
export const postgres: Chapter = [
  {
    page: 'docs/guides/postgres.md',
    begins: 'idunn init',
    directory: '/srv/src/shop',
    before: `idunn setup --yes; ${SHOP}
      version=$(ls /usr/lib/postgresql | tail -1)
      pg_dropcluster --stop $version main || true; pg_createcluster --start $version main`,
    fill: { 'idunn init': 'idunn init --postgres --port 8080 && commit' },
    answers: { 'Build it now': 'echo n' },
    shows: /idunn_shop logs in[^]*shop is live/,
  },
  {
    page: 'docs/guides/postgres.md',
    begins: 'idunn postgres shell',
    before: `echo "INSERT INTO orders VALUES ('mended');" > /root/mend.sql`,
    answers: { 'shop=>': 'echo quit' },
    after: 'grep item orders.csv; has_note 8080 mended',
  },
  {
    page: 'docs/guides/kamal-dokku.md',
    begins: 'idunn postgres setup',
    before: `cd /; sudo -u postgres createdb old; sudo -u postgres psql old -c "SELECT 'moved' AS item INTO orders"`,
    fill: {
      'dokku postgres:export shop-db': 'sudo -u postgres pg_dump -Fc old',
    },
    after: 'has_note 8080 moved',
  },
  {
    page: 'docs/guides/postgres.md',
    begins: 'tar -xzOf',
    directory: '/mnt',
    before: 'idunn backup shop --to /mnt/shop.tar.gz',
    after: 'pg_restore -f - /mnt/shop.dump | grep moved',
  },
  {
    page: 'docs/guides/postgres.md',
    begins: 'pg_dump -Fc',
    before: `cd /; sudo -u postgres psql old -c "UPDATE orders SET item = 'again'" \
      -c "CREATE USER reader PASSWORD 'reader' IN ROLE pg_read_all_data"`,
    fill: { 'USER@OLD-HOST/DATABASE': 'reader:reader@127.0.0.1/old' },
    after: 'has_note 8080 again',
  },
  {
    page: 'docs/guides/postgres.md',
    begins: 'sudo -u postgres psql template1',
    // It needs a superuser too, and comes with the server.
    fill: { vector: 'pg_buffercache' },
    shows: /^CREATE EXTENSION/m,
  },
];
