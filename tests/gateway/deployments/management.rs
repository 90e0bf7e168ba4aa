//! Adding, testing and removing deployments.

use super::*;

#[tokio::test]
async fn the_command_line_manages_deployments() -> Result<()> {
    let world = World::strict().await?;
    let api = Api::start(&world.db).await?;
    let admin = api.client(world.db.person("admin").await?);
    eventually("the gateway has reported", async || {
        (admin.get("/api/gateway").await.ok()?.body["online"] == true).then_some(())
    })
    .await;
    let add = "model deployment add smart --provider";
    devart(
        &admin,
        &format!("{add} Azure --upstream mine --weight 2 --tpm 450000"),
    )
    .await?;
    let changed = devart(&admin, &format!("{add} azure --rpm 60")).await?;
    assert!(
        changed.contains("smart azure mine 2 60 450000"),
        "{changed}"
    );
    devart(&admin, "model test smart").await?;
    assert_eq!(world.calls().await.len(), 2, "each deployment is tested");

    devart(&admin, &format!("{add} keyless")).await?;
    let failed = devart(&admin, "model test smart")
        .await
        .expect_err("no key");
    assert!(
        failed.to_string().contains("Deployment keyless"),
        "{failed}"
    );
    let listed = devart(&admin, "model deployment list").await?;
    assert!(listed.contains("GATEWAY_PROVIDER_KEYLESS_KEY"), "{listed}");

    for provider in ["mock", "keyless"] {
        devart(
            &admin,
            &format!("model deployment remove smart --provider {provider}"),
        )
        .await?;
    }
    let models = devart(&admin, "model list").await?;
    assert!(models.contains("smart azure mine $1 $4"), "{models}");
    for (arguments, cause) in [
        ("remove smart --provider azure", "only deployment"),
        ("remove smart --provider mock", "no such deployment"),
        ("add smrat --provider mock", "no model is named"),
        ("add smart --provider anthropic", "the same API"),
        ("add smart --provider mock --upstream gpt-*", "pattern"),
        ("add smart --provider mock --weight 0", "invalid value"),
    ] {
        let error = devart(&admin, &format!("model deployment {arguments}"))
            .await
            .expect_err(arguments);
        assert!(error.to_string().contains(cause), "{error}");
    }
    Ok(())
}

#[tokio::test]
async fn a_change_of_the_model_moves_its_primary_deployment() -> Result<()> {
    let db = Database::create().await?;
    let add = "select devart.add_model('smart', 'azure_eu', 'gpt-5-mini')";
    sqlx::query(add).execute(&db.owner).await?;
    let list = "select string_agg(provider || '/' || upstream, ' ' order by is_primary desc)
        from devart.deployment_status";
    for (change, expected) in [
        ("update devart.models set upstream = 'u'", "azure_eu/u"),
        (
            "select devart.add_model_deployment(id, 'b') from devart.models",
            "azure_eu/u b/u",
        ),
        ("update devart.models set provider = 'a'", "a/u b/u"),
        ("update devart.models set provider = 'b'", "b/u"),
    ] {
        sqlx::query(change).execute(&db.owner).await?;
        let listed: String = sqlx::query_scalar(list).fetch_one(&db.owner).await?;
        assert_eq!(listed, expected);
    }
    Ok(())
}
