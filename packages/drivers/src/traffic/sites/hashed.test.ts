import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isHashedByName, mayBeHashed } from './hashed.ts';

const NAMES = {
  surely: [
    'assets/index-BxK3a_9-.js',
    'assets/index-t1Sv7vhQ.css',
    '_app/immutable/nodes/0.abcdefgh.js',
    'images/a_hu_3f2a1b9c0d1e2f3a.webp',
    '_nuxt/BxK3a_9z.js',
    '3f2a1b9c0d1e2f3a4b5c.js',
    '_astro/index.abcdefgh.css',
    '_next/static/chunks/main.js',
    'static/js/main.3f2a1b9c.chunk.js',
    `css/main.min.${'0a'.repeat(32)}.css`,
  ],
  perhaps: [
    'assets/index-BxK3a_9-.js.map.gz',
    'assets/index-BxK3a_9-.js.map',
    'assets/theme-macOSBig.css',
    'assets/fix-iPhone15.js',
    'assets/app-CSSReset.css',
    'assets/vendor-DOMUtils.js',
    '_next/static/constant/_buildManifest.js',
    'assets/team-McDonald.jpg',
    'widget-550e8400-e29b-41d4-a716-44665544000a.js',
    'assets/logo-v2-final.png',
    'assets/a-IMG_1234.jpg',
    'assets/x-myScript.js',
    'api/user-3f2a1b9c.json',
    'assets/logo-original.png',
    'assets/Inter-SemiBold.woff2',
    'assets/a-1024x768.png',
    'assets/my-icon-192.png',
  ],
  no: [
    'index.html',
    'post-3f2a1b9c.html',
    'IMG-20240101.jpg',
    'my-contract.pdf',
    'assets/app.js',
    'assets/about-us.jpg',
    'assets/parseURL.js',
    'sw.js',
    'embed/5f8d0d55b54764421b7156c3.js',
  ],
};

const hashedness = (path: string): string => (isHashedByName(path) ? 'surely' : mayBeHashed(path) ? 'perhaps' : 'no');

for (const [expected, names] of Object.entries(NAMES)) {
  test(`names that are hashed: ${expected}`, () => {
    for (const name of names) assert.equal(hashedness(name), expected, name);
  });
}
