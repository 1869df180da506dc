import assert from 'node:assert/strict';
import { test } from 'node:test';
import { onlyServesFiles } from './nginx.ts';

const RUNNING = ['nginx: master process nginx -g daemon off;', 'nginx: worker process'];
const serving = (directives: string): string =>
  `# configuration file /etc/nginx/nginx.conf:\nhttp {\n  server {\n    root /www;\n    ${directives}\n  }\n}\n`;

test('an nginx only serves files if no directive names another server', () => {
  for (const harmless of [
    'try_files $uri /index.html;',
    '#proxy_pass http://127.0.0.1;',
    'add_header A $upstream_addr;',
  ])
    assert.equal(onlyServesFiles(serving(harmless), RUNNING), true, harmless);
  const passing = [
    'location /api { proxy_pass http://api:8000; }',
    'add_header A "#1"; fastcgi_pass php:9000;',
    'uwsgi_pass api:3031;',
    'grpc_pass api:50051;',
    'upstream pool { server api; }',
    'content_by_lua_block { }',
  ];
  for (const directives of passing) assert.equal(onlyServesFiles(serving(directives), RUNNING), false, directives);
});

test('an nginx whose configuration Idunn has not seen may be a proxy', () => {
  assert.equal(onlyServesFiles('', RUNNING), false);
  assert.equal(onlyServesFiles(serving(''), ['nginx: master process nginx -c /app/nginx.conf']), false);
  assert.equal(onlyServesFiles(serving(''), [...RUNNING, ...RUNNING]), false);
});
