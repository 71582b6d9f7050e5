//! The worked examples of the papers on PENELOPE and AssetFuzzer, as traces in text.

mod assetfuzzer;
mod penelope;
mod text;
