import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hashedness } from './hashed.ts';

const NAMES = {
  surely: [
    'assets/index-BxK3a_9-.js',
    'assets/index-BxK3a_9-.js.map.gz',
    '_astro/index.abcdefgh.css',
    '_next/static/chunks/main.js',
    'static/js/main.3f2a1b9c.chunk.js',
    `css/main.min.${'0a'.repeat(32)}.css`,
  ],
  perhaps: ['assets/logo-original.png', 'assets/Inter-SemiBold.woff2', 'assets/a-1024x768.png', 'assets/icon-192.png'],
  no: ['index.html', 'post-3f2a1b9c.html', 'IMG-20240101.jpg', 'my-contract.pdf', 'assets/app.js', 'sw.js'],
};

for (const [expected, names] of Object.entries(NAMES)) {
  test(`names that are hashed: ${expected}`, () => {
    for (const name of names) assert.equal(hashedness(name), expected, name);
  });
}
