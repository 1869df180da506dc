import { type RealApp, recordsAt } from '../app.ts';

const CONTROLLER = `class NotesController < ApplicationController
  skip_forgery_protection

  def index
    render json: Note.pluck(:key)
  end

  def create
    render json: Note.create!(key: params[:id]).id
  end

  def first
    render json: Note.first.as_json(only: [:key])
  end
end
`;
const SKIPPED = ['javascript', 'spring', 'listen', 'test', 'system-test', 'bundle'].map((part) => `--skip-${part}`);

export const app: RealApp = {
  origin: 'rails new of the installed Rails, with SQLite and the gems of the machine',
  needs: ['rails', 'bundle', 'ruby'],
  records: recordsAt('/notes'),
  async generate(workspace) {
    await workspace.run('rails', 'new', '.', ...SKIPPED);
    // The gems that came with Rails are used, so that no gem server is needed.
    await workspace.run('bundle', 'config', 'set', '--local', 'path.system', 'true');
    await workspace.edit('.gitignore', (text) => text.replace('/.bundle\n', ''));
    await workspace.run('bundle', 'install', '--local');
    await workspace.run('bin/rails', 'generate', 'model', 'Note', 'key:string');
    await workspace.write('app/controllers/notes_controller.rb', CONTROLLER);
    await workspace.edit('config/routes.rb', (text) =>
      text.replace('draw do\n', '$&  resources :notes, only: [:index, :create]\n  get "first", to: "notes#first"\n'),
    );
    await workspace.run('bin/rails', 'db:migrate');
  },
  async upgrade(workspace) {
    await workspace.run('bin/rails', 'generate', 'migration', 'AddTitleToNotes', 'title:string');
    await workspace.run('bin/rails', 'db:migrate');
    await workspace.edit('app/controllers/notes_controller.rb', (text) => text.replace('[:key]', '[:key, :title]'));
  },
  isUpgraded: async (url) => (await (await fetch(`${url}/first`)).text()).includes('"title"'),
};
