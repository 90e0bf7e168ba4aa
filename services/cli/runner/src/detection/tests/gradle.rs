use super::*;

const TEST: (&str, &str) = ("a/src/test/java/A.java", "");

#[test]
fn the_wrapper_is_preferred_and_runs_the_tests_of_all_subprojects_again() {
    let files = [
        ("settings.gradle.kts", ""),
        ("a/build.gradle.kts", ""),
        TEST,
    ];
    let wrapper = [
        ("gradlew", ""),
        ("gradle/wrapper/gradle-wrapper.properties", ""),
    ];
    let jar = [("gradle/wrapper/gradle-wrapper.jar", "")];
    for (more, program) in [
        (vec![], "gradle"),
        (wrapper.to_vec(), "gradle"),
        ([&wrapper[..], &jar].concat(), "bash gradlew"),
    ] {
        let found = found(&[&files[..], &more].concat());
        let gradle = format!("{program} --no-daemon --console=plain");
        assert_eq!(found.setup, format!("{gradle} testClasses\n"));
        assert_eq!(
            found.verify,
            format!("gradle: {gradle} --continue --no-build-cache cleanTest test")
        );
        assert_eq!(found.notes, "");
    }
}

#[test]
fn other_suites_and_other_builds_are_named() {
    let found = found(&[
        ("settings.gradle", ""),
        ("a/build.gradle", ""),
        TEST,
        ("a/src/integrationTest/java/B.java", ""),
        ("plugin/settings.gradle", ""),
        ("plugin/src/functionalTest/C.java", ""),
    ]);
    assert_eq!(
        found.notes,
        "tests of settings.gradle that its task `test` may not run: a/src/integrationTest\n\
         other manifests in subfolders: plugin/settings.gradle"
    );
}

#[test]
fn android_and_a_second_build_of_a_maven_project_are_left_out() {
    let android = ("a/build.gradle", "plugins { id 'com.android.library' }");
    let app = found(&[("settings.gradle", ""), android, TEST]);
    assert_eq!(
        (&*app.verify, &*app.notes),
        ("", "settings.gradle needs the Android SDK")
    );

    let both = found(&[("a/build.gradle", ""), ("a/pom.xml", "<project/>"), TEST]);
    assert!(!both.verify.contains("gradle"), "{}", both.verify);
    assert_eq!(
        both.notes,
        "a/build.gradle is for the same folder as pom.xml"
    );
}
