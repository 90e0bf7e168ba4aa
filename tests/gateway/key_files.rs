//! A provider's key in a file.

use std::fs;

use super::*;

fn utf16(text: &str, unit: fn(u16) -> [u8; 2]) -> Vec<u8> {
    text.encode_utf16().flat_map(unit).collect()
}

async fn expect_key(world: &World, key: &str) -> Result<()> {
    chat(&world.client, "Hi").await?.expect(200);
    let received = world.provider.latest().context("a request")?;
    assert_eq!(received.headers["authorization"], format!("Bearer {key}"));
    Ok(())
}

#[tokio::test]
async fn a_key_file_is_read_again_however_it_is_saved() -> Result<()> {
    let folder = std::env::temp_dir().join(format!("devart-key-{}", Uuid::now_v7()));
    fs::create_dir(&folder)?;
    let (variable, file) = ("GATEWAY_PROVIDER_MOCK_KEY_FILE", folder.join("key"));
    let world = World::start_with(&[(variable, file.to_str().context("a path")?)]).await?;
    let missing = chat(&world.client, "Hi").await?;
    assert!(
        missing.status == 502 && missing.text.contains(variable),
        "{}",
        missing.said()
    );
    let unusable = [
        ("", "is empty"),
        ("\u{feff}\r\n", "is empty"),
        ("s\0e\0s\0a\0m\0e\0", "save it as UTF-8"),
        ("sesame-a\nsesame-b", "only the key"),
        ("API_KEY=sesame-a", "only the key"),
        (r#"{"accessToken":"sesame-a"}"#, "only the key"),
    ];
    for (text, cause) in unusable {
        fs::write(&file, text)?;
        let said = chat(&world.client, "Hi").await?.text;
        assert!(said.contains(cause) && !said.contains("sesame"), "{said}");
    }

    let saved: [Vec<u8>; 7] = [
        "sesame-0".into(),
        "\u{feff}sesame-1\r\n".into(),
        utf16("\u{feff}sesame-2\r\n", u16::to_le_bytes),
        utf16("\u{feff}sesame-3\n", u16::to_be_bytes),
        utf16("\u{feff}sesame-4", u16::to_le_bytes),
        "\n \"sesame-5\"\u{a0}\n\n".into(),
        "Bearer sesame-6\n".into(),
    ];
    for (number, bytes) in saved.iter().enumerate() {
        fs::write(&file, bytes)?;
        expect_key(&world, &format!("sesame-{number}")).await?;
    }
    fs::write(&file, "")?;
    expect_key(&world, "sesame-6").await?;
    fs::remove_file(&file)?;
    expect_key(&world, "sesame-6").await?;
    // As Kubernetes renews a secret.
    for key in ["sesame-7", "sesame-8"] {
        fs::write(folder.join(key), key)?;
        std::os::unix::fs::symlink(key, folder.join("link"))?;
        fs::rename(folder.join("link"), &file)?;
        expect_key(&world, key).await?;
    }

    let rejected = chat(&world.client, "mock:status=401").await?.text;
    assert!(
        rejected.contains(variable) && rejected.contains("[redacted]"),
        "{rejected}"
    );
    assert!(!world.gateway.log().contains("sesame"));
    Ok(fs::remove_dir_all(folder)?)
}
