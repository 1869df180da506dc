import { readFileSync } from 'node:fs';
import { Pool } from 'pg';

export const release = JSON.parse(readFileSync(new URL('release.json', import.meta.url), 'utf8'));

export const database = new Pool({ host: 'db', user: 'postgres', password: process.env.DB_PASSWORD });
database.on('error', (error) => console.error(error.message));
