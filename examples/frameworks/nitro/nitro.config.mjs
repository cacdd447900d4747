export default {
  compatibilityDate: '2026-01-01',
  storage: {
    notes: { driver: '@stratakv/kv/unstorage', location: './data' },
  },
}
