import { after } from 'node:test';
import { leasePortContract } from '@idunn/authority/testing';
import { startPostgres } from './testing/server.ts';
import { postgresSite } from './testing/site.ts';

const server = await startPostgres();
after(() => server.stop());
leasePortContract('PostgreSQL', (t) => postgresSite(t, server));
