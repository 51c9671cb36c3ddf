import { render } from 'preact';
import { App } from './app.tsx';
import { Store } from './store.ts';

new Store((store) => render(<App store={store} />, document.body)).identify();
